import { type ChildProcess, spawn } from 'node:child_process'
import type { AgentPaths } from '../packages/agent/src/main/paths.ts'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as wait } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { formatToken } from '@drover/protocol/node'
import { bundle, entryPointOf } from '../scripts/bundle/bundle.ts'
import { nativeArch } from '../scripts/package/arches.ts'
import { nodeRuntimeFor } from '../scripts/package/runtime.ts'
import { type TestHubServer, startTestHubServer } from '../test/kit/resident/hub-server.ts'
import { cpuTimeMsOf, stopProcess, type ProcessMemory, readProcessMemory, pidOf } from './process-stats.ts'
import { readUnitSettings, type SystemdUnitSettings } from '../test/kit/read-unit.ts'
import { median, formatMegabytes, type BenchRow } from './row.ts'

const root = fileURLToPath(new URL('..', import.meta.url))
const PROCESSES = [1, 2, 3] as const
const STARTS = 3
const SETTLE_MS = 20_000
const MINUTE_MS = 60_000

/**
 * Entry point for the real agent bundle, with the benchmark's directories in place of /etc/drover and
 * /var/lib/drover.
 */
const entry = (paths: AgentPaths): string => `
  import { dispatchCommand } from './main/dispatch.ts'
  import { runAgent } from './main/run.ts'
  dispatchCommand({ run: () => runAgent('0.0.0', ${JSON.stringify(paths)}) }, '')`

const medianOf = (children: readonly ChildProcess[]): ProcessMemory => {
  const memories = children.map((child) => readProcessMemory(pidOf(child)))
  return {
    resident: median(memories.map(({ resident }) => resident)),
    anonymous: median(memories.map(({ anonymous }) => anonymous)),
  }
}

/** Measures the memory of an empty script on the same Node.js binary, as a baseline. */
export const measureEmptyNode = async (
  node: string,
  folder: string,
  options: readonly string[],
): Promise<ProcessMemory> => {
  const script = join(folder, 'empty.cjs')
  writeFileSync(script, 'setInterval(() => undefined, 60_000)\n')
  const children = PROCESSES.map(() => spawn(node, [...options, script], { stdio: 'ignore', env: {} }))
  await wait(SETTLE_MS / 4)
  const memory = medianOf(children)
  await Promise.all(children.map(stopProcess))
  return memory
}

type AgentSetup = {
  readonly node: string
  readonly folder: string
  readonly unit: SystemdUnitSettings
  readonly coordinator: TestHubServer
}

/** Bundles an agent that uses its own directory, and returns its command line. */
const buildAgent = async (
  { node, folder, unit, coordinator }: AgentSetup,
  name: string,
): Promise<readonly [string, ...string[]]> => {
  const own = join(folder, name)
  const paths = {
    config: join(own, 'agent.json'),
    state: join(own, 'state'),
    statusFile: join(own, 'run/agent-state.json'),
  }
  mkdirSync(paths.state, { recursive: true })
  writeFileSync(paths.config, coordinator.agentJson)
  writeFileSync(join(paths.state, 'join-token'), formatToken(coordinator.registry.token()), { mode: 0o600 })
  const outFile = join(own, 'agent.cjs')
  const stdin = {
    contents: entry(paths),
    loader: 'ts',
    resolveDir: entryPointOf('agent').replace('/main.ts', ''),
  } as const
  await bundle({ program: 'agent', outFile, version: '0.0.0', stdin })
  await bundle({ program: 'children', outFile: join(own, 'children.cjs'), version: '0.0.0' })
  return [node, ...unit.options, outFile, 'run']
}

type Started = { readonly child: ChildProcess; readonly ms: number }

/** Starts an agent. Returns the process and the time until the coordinator verified its first message. */
const startAgent = async (
  { coordinator, unit }: AgentSetup,
  [file, ...args]: readonly [string, ...string[]],
): Promise<Started> => {
  const startedAt = performance.now()
  const first = new Promise<number>((resolve) => {
    coordinator.onMessage.store = async () => resolve(performance.now() - startedAt)
  })
  const child = spawn(file, args, { stdio: 'ignore', env: unit.env })
  return { child, ms: await first }
}

/**
 * Measures memory, CPU time per minute and time to the first frame for three idle agents, against three empty
 * Node.js processes. Takes two minutes.
 */
export const measureIdleAgent = (): Promise<readonly BenchRow[]> => measureIdleAgentsWithLabel('at rest')

/** Runs the idle-agent measurement. `label` describes the agents' situation in the row names. */
export const measureIdleAgentsWithLabel = async (label: string): Promise<readonly BenchRow[]> => {
  const folder = mkdtempSync(join(tmpdir(), 'drover-bench-'))
  const coordinator = await startTestHubServer()
  try {
    const { node } = await nodeRuntimeFor(nativeArch(), {
      root,
      cache: join(root, 'node_modules/.cache/drover-package'),
    })
    const unit = readUnitSettings('drover-agent')
    const empty = await measureEmptyNode(node, folder, [])
    const emptyLite = await measureEmptyNode(node, folder, unit.options)
    return [
      ...(await measure({ node, folder, unit, coordinator }, { empty, words: label })),
      emptyRow('without options', empty),
      emptyRow(unit.options.join(' '), emptyLite),
    ]
  } finally {
    await coordinator.stop()
    rmSync(folder, { recursive: true })
  }
}

/** Compares a Drover agent's memory with its budget, which is relative to an empty Node.js process. */
export const memoryRows = (
  label: string,
  { resident, anonymous }: ProcessMemory,
  empty: ProcessMemory,
): readonly BenchRow[] => [
  {
    name: `agent ${label}, resident set`,
    value: formatMegabytes(resident),
    ratio: `${(resident / empty.resident).toFixed(2)} x empty`,
    limit: '<= 1.35 x empty',
  },
  {
    name: `agent ${label}, anonymous memory`,
    value: formatMegabytes(anonymous),
    ratio: `empty + ${formatMegabytes(anonymous - empty.anonymous)}`,
    limit: '<= empty + 10 MB',
  },
]

const emptyRow = (options: string, { resident, anonymous }: ProcessMemory): BenchRow => ({
  name: `an empty Node, ${options}`,
  value: `${formatMegabytes(resident)}, ${formatMegabytes(anonymous)} anonymous`,
})

/**
 * Returns the resident memory of the agents' child processes. An agent that manages firewall rules starts one
 * to monitor the kernel's ruleset.
 */
const firewallMonitorMemoryOf = (agents: readonly ChildProcess[]): readonly number[] =>
  agents.flatMap((child) => {
    const pid = String(pidOf(child))
    const ids = readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').split(' ').filter(Boolean)
    return ids.map((id) => readProcessMemory(Number(id)).resident)
  })

const measure = async (
  setup: AgentSetup,
  { empty, words: label }: { readonly empty: ProcessMemory; readonly words: string },
): Promise<readonly BenchRow[]> => {
  const agents: ChildProcess[] = []
  const times: number[] = []
  for (const name of PROCESSES) {
    const command = await buildAgent(setup, String(name))
    // The first start enrols the host and generates keys. Only later starts resemble a boot.
    await stopProcess((await startAgent(setup, command)).child)
    for (let start = 0; start < STARTS; start += 1) {
      const { child, ms } = await startAgent(setup, command)
      times.push(ms)
      if (start + 1 < STARTS) await stopProcess(child)
      else agents.push(child)
    }
  }
  await wait(SETTLE_MS)
  const before = agents.map((child) => cpuTimeMsOf(pidOf(child)))
  await wait(MINUTE_MS)
  const busy = median(agents.map((child, index) => cpuTimeMsOf(pidOf(child)) - (before[index] ?? 0)))
  const memory = medianOf(agents)
  const followers = firewallMonitorMemoryOf(agents)
  await Promise.all(agents.map(stopProcess))
  return [
    ...memoryRows(label, memory, empty),
    { name: `agent ${label}, processor time in a minute`, value: `${busy.toFixed(0)} ms` },
    ...(followers.length === 0
      ? []
      : [
          {
            name: `agent ${label}, the program that follows the kernel`,
            value: `${formatMegabytes(median(followers))} beside it`,
          },
        ]),
    { name: 'agent, process start to first verified frame', value: `${median(times).toFixed(0)} ms` },
  ]
}
