import { registryArchives } from '../test/lab/drover/online-quick-start.ts'
import { rowsWithoutLab } from './on-site.ts'
import { measureTool, type Scene, type Times } from './peers/measure-tool.ts'
import { type Tool, TOOLS } from './peers/tools.ts'
import { type BenchOptions, type BenchRow, median } from './row.ts'

const TITLE = 'Drover and its peers'
const NEEDED = ['K3S_BIN', 'K3S_NEXT_BIN', 'K3S_INSTALL_SH']
const FIGURES = [
  ['ready', 'until all Nodes are Ready'],
  ['ingress', 'until an Ingress answers'],
  ['prompt', 'until its commands have ended'],
  ['upgrade', 'an upgrade'],
  ['writeGap', "no writes after the etcd leader's power cut"],
] as const

const isSet = (variable: string): boolean => (process.env[variable] ?? '') !== ''

/** Each run starts with another tool. */
const measureRun = async (tools: readonly Tool[], scene: Scene, run: number): Promise<Map<Tool, Times>> => {
  const first = run % tools.length
  const results = new Map<Tool, Times>()
  for (const tool of [...tools.slice(first), ...tools.slice(0, first)]) {
    results.set(tool, await measureTool(tool, scene))
    console.error(`${tool.name}: ${JSON.stringify(results.get(tool))}`)
  }
  return results
}

/** Compares Drover with each peer that a variable names. A ratio is Drover's time over that tool's. */
export const measurePeers = async (
  scene: Scene,
  { runs: count = 3 }: BenchOptions,
): Promise<readonly BenchRow[]> => {
  const skipped = rowsWithoutLab(TITLE)
  if (skipped !== null) return skipped
  const tools = TOOLS.filter(({ variable }) => variable === undefined || isSet(variable))
  const [drover, peer] = tools
  if (drover === undefined || peer === undefined || !NEEDED.every(isSet) || registryArchives().length === 0)
    return [
      { name: TITLE, value: `needs ${NEEDED.join(', ')}, K3S_REGISTRY_IMAGES, and K3SUP_BIN or K3S_ANSIBLE` },
    ]
  const runs: Map<Tool, Times>[] = []
  while (runs.length < count) runs.push(await measureRun(tools, scene, runs.length))
  return FIGURES.flatMap(([figure, name]) =>
    tools.map((tool) => {
      const timeOf = (run: Map<Tool, Times>, of: Tool): number => run.get(of)?.[figure] ?? Number.NaN
      return {
        name: `${name}: ${tool.name}`,
        value: `${median(runs.map((run) => timeOf(run, tool))).toFixed(1)} s`,
        ratio: median(runs.map((run) => timeOf(run, drover) / timeOf(run, tool))).toFixed(2),
      }
    }),
  )
}
