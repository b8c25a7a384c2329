import { readdirSync, readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { type JournalRecord, decodeRecords } from '@drover/agent'
import { NO_CLUSTER, type StepKind } from '@drover/protocol'
import * as z from 'zod'
import { cgroupPids } from '../cgroups.ts'
import type { Host } from '../host.ts'
import { until } from '../until.ts'

export type StepJournal = {
  readonly id: string
  readonly kind: string
  readonly attempt: number
  readonly at: number
  readonly records: readonly JournalRecord[]
}

const OrderSchema = z.object({ id: z.string(), kind: z.string(), attempt: z.number(), cluster: z.string() })

const readJournal = (path: string): StepJournal[] => {
  const { records } = decodeRecords(readFileSync(path))
  const [received] = records
  const [, id = '', attempt] = /([^/]+)-(\d+)\.jnl$/.exec(path) ?? []
  if (received?.type === 'FIRED')
    return [{ id, kind: received.kind, attempt: Number(attempt), at: received.at, records }]
  if (received?.type !== 'RECEIVED') return []
  const { cluster, ...order } = OrderSchema.parse(
    JSON.parse(Buffer.from(received.order, 'base64url').toString('utf8')),
  )
  return cluster === NO_CLUSTER ? [] : [{ ...order, at: received.at, records }]
}

/**
 * Reads the journals of the steps that a host has received since a Unix time in ms, oldest first. Also works
 * while the host is off. The steps for copies of backups are left out, because they arrive at any time.
 */
export const readStepJournals = (host: Host, since: number): StepJournal[] => {
  const folder = join(host.root, 'var/lib/drover/journal')
  const paths = readdirSync(folder)
    .filter((name) => name.endsWith('.jnl'))
    .map((name) => join(folder, name))
  // Skip older files without reading them, because this is polled many times a second.
  return paths
    .filter((path) => (statSync(path, { throwIfNoEntry: false })?.mtimeMs ?? 0) >= since)
    .flatMap(readJournal)
    .filter(({ at }) => at >= since)
    .toSorted((a, b) => a.at - b.at)
}

/**
 * A moment to wait for: the host has written the first journal record of this `type` for a step of this
 * `kind`. By default it is polled every 3 ms for up to five minutes.
 */
export type JournalTrigger = {
  readonly host: Host
  readonly kind: StepKind
  readonly type: JournalRecord['type']
  readonly since: number
  readonly limitMs?: number
  readonly everyMs?: number
}

/**
 * Waits until the Drover agent on a host writes a journal record of the given type for a step of the given
 * kind.
 */
export const waitForJournalRecord = ({
  host,
  kind,
  type,
  since,
  limitMs = 300_000,
  everyMs = 3,
}: JournalTrigger): Promise<StepJournal> =>
  until(
    `${type} of ${kind} on ${host.name}`,
    () =>
      readStepJournals(host, since).find(
        (one) => one.kind === kind && one.records.some((record) => record.type === type),
      ) ?? null,
    { everyMs, limitMs },
  )

/**
 * One of the Drover agent's processes: the resident service (`run`) or the child that executes a step
 * (`run-step`).
 */
export type AgentProcess = 'run' | 'run-step'

const FILES: Readonly<Record<AgentProcess, string>> = { run: '/agent.cjs', 'run-step': '/children.cjs' }

/** A kind of process, or the child of one order. */
type Victim = AgentProcess | { readonly order: string }

const isVictim = (pid: number, victim: Victim): boolean => {
  const args = argumentsOf(pid)
  if (typeof victim === 'object') return args.includes(victim.order) && isVictim(pid, 'run-step')
  return (
    args[0]?.endsWith('/node') === true &&
    args.some((word) => word.endsWith(FILES[victim])) &&
    args.includes(victim)
  )
}

const argumentsOf = (pid: number): string[] => {
  try {
    return readFileSync(`/proc/${String(pid)}/cmdline`, 'utf8').split('\0')
  } catch {
    return [] // the process has exited
  }
}

/** Returns this machine's PIDs of one kind of Drover agent process on a host. */
export const findAgentPids = (lab: string, host: Host, kind: Victim): readonly number[] =>
  cgroupPids(lab, host.name).filter((pid) => isVictim(pid, kind))

/**
 * Sends SIGKILL to a Drover agent process directly from this machine, to avoid delay. Returns the number of
 * processes killed.
 */
export const killAgent = (lab: string, host: Host, victim: Victim): number => {
  const pids = findAgentPids(lab, host, victim)
  for (const pid of pids) process.kill(pid, 'SIGKILL')
  return pids.length
}

/** Checks whether a real k3s server or agent is running on a host. */
export const runsK3s = (lab: string, host: Host): boolean =>
  cgroupPids(lab, host.name)
    .map(argumentsOf)
    .some(
      ([program = '', command = '']) => /(?:^|\/)k3s$/.test(program) && ['server', 'agent'].includes(command),
    )
