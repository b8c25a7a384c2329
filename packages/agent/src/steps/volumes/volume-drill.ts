import { randomInt } from 'node:crypto'
import { DroverError } from '@drover/protocol'
import { MIB } from '../../core/disk-space.ts'
import type { ResticLine } from '../../core/volumes/restic-output.ts'
import type { HostWriter } from '../../host/host.ts'
import { joinPath } from '../../host/path.ts'
import { RESTIC_ROOT } from '../../host/restic.ts'
import type { StepContext, StepModule } from '../shared/step.ts'
import { readOutput, restoreSnapshot, runRestic } from './restic.ts'

const SCRATCH = joinPath(RESTIC_ROOT, 'drill')
const SAMPLE = { files: 200, bytes: 256 * MIB } as const

/**
 * Picks random files up to the sample's total size. The smallest is kept even if it exceeds that size. A name
 * that isn't valid UTF-8 can't be given to restic.
 */
const chooseSample = async (host: HostWriter, context: StepContext<'volume.drill'>) => {
  const picked: ResticLine[] = []
  let seen = 0
  let bytes = 0
  const to = readOutput(context, (node) => {
    if (node.type !== 'file' || node.path.includes('\uFFFD')) return
    const at = seen < SAMPLE.files ? seen : randomInt(seen + 1)
    seen += 1
    if (at < SAMPLE.files) picked[at] = node
  })
  await runRestic(host, context, { args: ['ls', '--json', context.params.snapshot], isLowPriority: true, to })
  return picked
    .toSorted((a, b) => a.size - b.size)
    .filter(({ size }, at) => (bytes += size) <= SAMPLE.bytes || at === 0)
}

export const volumeDrillStep: StepModule<'volume.drill'> = {
  check: async () => ({ is: 'needed', message: 'every order runs a drill' }),
  note: async () => ({}),
  apply: async (host, context) => {
    const sample = await chooseSample(host, context)
    await host.files.removeTree(SCRATCH)
    await host.files.makeFolder(SCRATCH, 0o700)
    const into = (await host.files.realPath(SCRATCH)) ?? SCRATCH
    if (sample.length > 0)
      await restoreSnapshot(host, context, {
        from: [context.params.snapshot],
        into,
        only: sample.map(({ path }) => path),
      })
    for (const { path, size } of sample)
      if ((await host.files.stat(joinPath(into, path.slice(1))))?.bytes !== size)
        throw new DroverError('volume.damaged', `${path} wasn't restored completely`)
    await host.files.removeTree(SCRATCH)
    return sample.length
  },
  verify: async (_host, _context, receipt) => ({ files: Number(receipt) }),
  undo: (host) => host.files.removeTree(SCRATCH),
}
