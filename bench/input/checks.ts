import { MAX_MANIFEST_CHARS } from '@drover/protocol'
import { parseSpec } from '@drover/protocol/spec'
import { LARGE_BAD_MANIFESTS, LARGE_MANIFESTS } from '../../test/kit/builders/large-manifests.ts'
import { SMALL_SPEC } from '../../test/kit/coordinator/drive.ts'
import { median, type BenchRow } from '../row.ts'
import { type ElapsedTime, formatElapsed, startStopwatch } from './stopwatch.ts'

const ROUNDS = 7
const SPEC = `${SMALL_SPEC}addons: [{ name: apps, manifest: apps.yaml }]\n`

/** Times the validation of a manifest. Each round changes a comment on the first line to avoid cache hits. */
const timeCheck = (manifest: string, isValid: boolean): ElapsedTime => {
  const times = Array.from({ length: ROUNDS }, (_, round) => {
    const text = Buffer.from(`# ${String(round)}\n${manifest}`).toString()
    const lap = startStopwatch()
    const { spec } = parseSpec(SPEC, null, { 'apps.yaml': text })
    if ((spec !== null) !== isValid) throw new Error('the check gave the wrong verdict')
    return lap()
  })
  return { wall: median(times.map(({ wall }) => wall)), cpu: median(times.map(({ cpu }) => cpu)) }
}

const rowsOf = (shapes: typeof LARGE_MANIFESTS, isValid: boolean): readonly BenchRow[] =>
  Object.entries(shapes).map(([shape, make]) => {
    const size = MAX_MANIFEST_CHARS - 8
    const full = timeCheck(make(size), isValid)
    const tenth = timeCheck(make(size / 10), isValid)
    return {
      name: `${isValid ? 'accept' : 'refuse'} 512 KiB with ${shape}`,
      value: formatElapsed(full),
      limit: shape === 'many keys' ? '<= 200 ms, 12 x' : '<= 200 ms',
      ratio: `${(full.cpu / tenth.cpu).toFixed(1)} x the CPU time of a tenth`,
    }
  })

/** Measures the full validation of a spec that has one manifest at the size limit. */
export const measureSpecValidation = (): readonly BenchRow[] => [
  ...rowsOf(LARGE_MANIFESTS, true),
  ...rowsOf(LARGE_BAD_MANIFESTS, false),
]
