import { registryArchives } from '../test/lab/drover/online-quick-start.ts'
import { rowsWithoutLab } from './on-site.ts'
import { type BenchOptions, type BenchRow, median } from './row.ts'
import { measureSide, type Side, type SideResult } from './upgrade/measure-side.ts'

const TITLE = 'five hosts, brought up and upgraded'

type Run = Readonly<Record<Side, SideResult>>
type Figure = {
  readonly name: string
  readonly of: (result: SideResult) => number
  readonly limit?: string
  readonly hasRatio?: true
}

const FIGURES: readonly Figure[] = [
  ...(['bringUp', 'upgrade'] as const).flatMap((phase): Figure[] => {
    const name = phase === 'bringUp' ? 'bring-up' : phase
    return [
      { name: `${name}, seconds`, of: (result) => result[phase].seconds, limit: '0.6', hasRatio: true },
      { name: `${name}, downloads of k3s`, of: (result) => result[phase].downloads, limit: '1' },
      { name: `${name}, seconds of image pulls`, of: (result) => result[phase].pullSeconds },
    ]
  }),
  { name: 'longest gap in writes, seconds', of: (result) => result.writeGapSeconds, limit: '2' },
  { name: 'longest gap of two replicas, seconds', of: (result) => result.webGapSeconds, limit: '0.5' },
]

const measureRun = async (mbit: number | null, isScriptFirst: boolean): Promise<Run> => {
  const measure = async (side: Side): Promise<SideResult> => {
    const result = await measureSide(side, mbit)
    console.error(`${side}: ${JSON.stringify(result)}`)
    return result
  }
  const first = isScriptFirst ? await measure('script') : null
  return { Drover: await measure('Drover'), script: first ?? (await measure('script')) }
}

const rowOf = (
  { name, of, limit, hasRatio }: Figure,
  runs: readonly Run[],
  mbit: number | null,
): BenchRow => {
  const medianOf = (side: Side): string => median(runs.map((run) => of(run[side]))).toFixed(1)
  return {
    name: `${mbit === null ? 'local' : `${String(mbit)} Mbit/s`}: ${name}`,
    value: `Drover ${medianOf('Drover')}, script ${medianOf('script')}`,
    k3s: runs[0]?.Drover.k3s ?? '',
    ...(hasRatio && { ratio: median(runs.map((run) => of(run.Drover) / of(run.script))).toFixed(2) }),
    ...(limit !== undefined && mbit !== null && { limit }),
  }
}

/**
 * Compares Drover with a script behind one line of this speed, or without a limit. They alternate in going
 * first.
 */
export const measureUpgrade = async (
  mbit: number | null,
  { runs: count = 3 }: BenchOptions,
): Promise<readonly BenchRow[]> => {
  const skipped = rowsWithoutLab(TITLE)
  if (skipped !== null) return skipped
  if (!process.env['K3S_BIN'] || !process.env['K3S_NEXT_BIN'] || registryArchives().length === 0)
    return [{ name: TITLE, value: 'needs K3S_BIN, K3S_NEXT_BIN and K3S_REGISTRY_IMAGES' }]
  const runs: Run[] = []
  while (runs.length < count) runs.push(await measureRun(mbit, runs.length % 2 === 1))
  return FIGURES.map((figure) => rowOf(figure, runs, mbit))
}
