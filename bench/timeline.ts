import { readdirSync, readFileSync } from 'node:fs'
import { availableParallelism } from 'node:os'
import { setTimeout as wait } from 'node:timers/promises'
import { type RunResponse, RunResponseSchema } from '@drover/protocol'
import { listResources, type Site } from '../test/lab/drover/site.ts'

const SAMPLE_MS = 500
/** The unit of the times in /proc. */
const TICKS_PER_SECOND = 100

const readOrEmpty = (path: string): string => {
  try {
    return readFileSync(path, 'utf8')
  } catch {
    return '' // The process has exited.
  }
}

/** The first pattern that matches a command line names its program. */
const PROGRAMS: readonly (readonly [string, RegExp])[] = [
  ['Drover agents', /agent\.cjs|^drover-agent/],
  ['their steps and fact readers', /children\.cjs/],
  ['coordinator', /coordinator\.mjs|^drover-coordinator/],
  ['CLI', /drover\.cjs/],
  ['kubectl', /kubectl/],
  ['k3s and containerd', /k3s|containerd/],
  ['the bench and its probes', /bench\//],
  ['systemd', /systemd/],
]

const busyTicks = (): number => {
  const [user = 0, nice = 0, system = 0, , , irq = 0, softirq = 0] =
    readOrEmpty('/proc/stat').match(/\d+/g)?.map(Number) ?? []
  return user + nice + system + irq + softirq
}

/** Returns the ticks that each running process has used, by PID. */
const ticksByProcess = (): ReadonlyMap<string, number> =>
  new Map(
    readdirSync('/proc')
      .filter((name) => /^\d+$/.test(name))
      .map((pid) => {
        const stat = readOrEmpty(`/proc/${pid}/stat`)
        const [user = 0, system = 0] = stat
          .slice(stat.lastIndexOf(')') + 2)
          .split(' ')
          .slice(11, 13)
          .map(Number)
        return [pid, user + system]
      }),
  )

/** Samples CPU time by program. What a process used after its last sample counts as "other". */
const sampleCpu = (): { readonly stop: () => string } => {
  const busyBefore = busyTicks()
  const used = new Map<string, number>()
  let last = ticksByProcess()
  const timer = setInterval(() => {
    const now = ticksByProcess()
    for (const [pid, ticks] of now) {
      const added = ticks - (last.get(pid) ?? 0)
      if (added <= 0) continue
      const command = readOrEmpty(`/proc/${pid}/cmdline`)
      const name = PROGRAMS.find(([, pattern]) => pattern.test(command))?.[0]
      if (name !== undefined) used.set(name, (used.get(name) ?? 0) + added)
    }
    last = now
  }, SAMPLE_MS)
  return {
    stop: () => {
      clearInterval(timer)
      const other = [...used.values()].reduce((rest, ticks) => rest - ticks, busyTicks() - busyBefore)
      return [...used, ['other', other] as const]
        .map(([name, ticks]) => `${name} ${(ticks / TICKS_PER_SECOND).toFixed(1)} s`)
        .join(', ')
    },
  }
}

/**
 * Waits up to a minute until the machine has been half idle for six seconds. Enrolment and a new cluster are
 * followed by background work, which would otherwise count against whichever side goes first.
 */
export const awaitCalm = async (): Promise<void> => {
  const limit = TICKS_PER_SECOND * availableParallelism()
  for (let calm = 0, tries = 0; calm < 3 && tries < 30; tries += 1) {
    const before = busyTicks()
    await wait(2_000)
    calm = busyTicks() - before < limit ? calm + 1 : 0
  }
}

const orderLines = (runs: readonly RunResponse[], from: number): readonly string[] => {
  const offset = (time: number): string => ((time - from) / 1000).toFixed(1).padStart(6)
  return runs
    .filter(({ startedAt }) => startedAt >= from)
    .flatMap(({ orders }) => orders)
    .toSorted((a, b) => a.createdAt - b.createdAt)
    .map(
      ({ createdAt, endedAt, host, kind }) =>
        `${offset(createdAt)}${offset(endedAt ?? createdAt)}  ${host} ${kind}`,
    )
}

/**
 * Runs `work` on a calm machine, and returns how many seconds it took. With `BENCH_TIMELINE=1`, it also
 * prints when each of Drover's steps started and ended, and which programs used the CPU.
 */
export const timeWithTimeline = async (site: Site, work: () => Promise<unknown>): Promise<number> => {
  await awaitCalm()
  const cpu = process.env['BENCH_TIMELINE'] === '1' ? sampleCpu() : undefined
  const from = Date.now()
  await work()
  const seconds = (Date.now() - from) / 1000
  if (cpu !== undefined) {
    const total = `${seconds.toFixed(1)} s in all. CPU: ${cpu.stop()}`
    console.error(
      [...orderLines(await listResources(site, 'runs', RunResponseSchema), from), total].join('\n'),
    )
  }
  return seconds
}
