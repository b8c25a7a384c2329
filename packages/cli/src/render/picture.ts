import {
  type Cluster,
  lastAttempts,
  type OrderShown,
  render,
  type RunShown,
  type WaitShown,
} from '@drover/protocol'
import { asksAfter, span, stepsDone, stepsOf, tellingWaits } from '@drover/protocol/say'
import { cleanLine } from '../clean-text.ts'
import { apiLines } from './api.ts'
import { toleranceText } from './etcd.ts'
import { findingLines } from './finding.ts'
import { hostTable, MOST_HOSTS } from './host-table.ts'
import { isRunning } from './is-running.ts'
import { continueWith } from './run.ts'
import { wrapLines } from './wrap-line.ts'

/** The data that `status --watch` displays: a cluster and its open or most recent run. */
export type Sight = { readonly cluster: Cluster; readonly run: RunShown | null }

/**
 * Formats the age of a timestamp (ms). Output that is compared to detect changes uses a formatter that omits
 * ages.
 */
export type Age = (at: number) => string

/** Creates a formatter for ages relative to `now`. */
export const ageFrom =
  (now: number): Age =>
  (at) =>
    span(now - at)

type Member = Cluster['members'][number]

/** A line of the host table: the host's name and the cells. */
export type HostLine = { readonly host: string; readonly cells: readonly string[] }

const memberOf = ({ etcd }: Cluster, host: string): string => {
  const found = etcd?.members.find((member) => member.host === host)
  if (found === undefined) return '-'
  const part = found.leader ? `${found.member}, leader` : found.member
  return found.healthy === true ? part : `${part}, ${found.healthy === null ? 'health unknown' : 'unhealthy'}`
}

const workText = (order: OrderShown, age: Age): string => {
  const detail = order.detail === '' ? '' : `: ${order.detail}`
  const again = order.attempt > 1 ? `, attempt ${String(order.attempt)}` : ''
  return cleanLine(`${render(order.does)}: ${order.state}, ${age(order.createdAt)}${again}${detail}`)
}

const waitText = (wait: WaitShown, age: Age): string => {
  const since = wait.since === null ? '' : ` ${age(wait.since)}`
  return cleanLine(
    `WAIT${since}: ${render(wait.reason)}; ends when ${render(wait.endsWhen)}${asksAfter(wait)}`,
  )
}

const restText = (member: Member, age: Age): string => {
  if (!member.online)
    return member.seenAt === null ? 'silent, never seen' : `silent, last seen ${age(member.seenAt)} ago`
  return member.k3s === 'active' ? 'idle' : `k3s ${member.k3s}`
}

/** Returns the run's waits while it is active, and the cluster's own waits otherwise. */
const waitsOf = ({ cluster, run }: Sight): readonly WaitShown[] =>
  tellingWaits(run !== null && isRunning(run) ? run.waits : cluster.waits)

/** Returns a function that lists a host's running steps and waits. */
const doings = (sight: Sight, age: Age): ((member: Member) => readonly string[]) => {
  const { run } = sight
  const orders =
    run === null || run.state === 'done'
      ? []
      : lastAttempts(run.orders).filter(({ state }) => state !== 'done')
  const waits = waitsOf(sight)
  return (member) => {
    const found = [
      ...orders.filter(({ host }) => host === member.host).map((order) => workText(order, age)),
      ...waits.filter(({ on }) => on.includes(member.host)).map((wait) => waitText(wait, age)),
    ]
    return found.length === 0 ? [restText(member, age)] : found
  }
}

/** Returns the host table's header. The MEMBER column exists only for etcd clusters. */
export const hostHead = ({ etcd }: Cluster): readonly string[] => [
  'HOST',
  'ROLE',
  'NODE',
  ...(etcd === null ? [] : ['MEMBER']),
  'NOW',
]

/**
 * Builds the host table's lines: each host's running step, or its wait and what ends it. Further activities
 * of a host get their own lines.
 */
export const hostLines = (sight: Sight, age: Age): readonly HostLine[] => {
  const doingsOf = doings(sight, age)
  return sight.cluster.members.flatMap((member) => {
    const { host, role, node } = member
    const cells = [host, role, node, ...(sight.cluster.etcd === null ? [] : [memberOf(sight.cluster, host)])]
    return doingsOf(member).map((now, at): HostLine => ({
      host,
      cells: [...(at === 0 ? cells : cells.map(() => '')), now],
    }))
  })
}

const runLine = (run: RunShown | null, age: Age): string => {
  if (run === null) return 'No run yet.'
  const ended = run.endedAt === null ? `for ${age(run.startedAt)}` : `${age(run.endedAt)} ago`
  return `Run ${run.id}   ${run.state} ${ended}   ${String(stepsDone(run))} of ${String(stepsOf(run))} steps`
}

const saidLines = (run: RunShown | null): readonly string[] =>
  run === null || run.said === null
    ? []
    : [cleanLine(`  ${render(run.said)}`), `  continue with: ${continueWith(run)}`]

/** Builds the cluster-level lines: API state, run, etcd fault tolerance, findings and any pending plan. */
export const clusterLines = ({ cluster, run }: Sight, age: Age): readonly string[] => [
  ...apiLines(cluster).map((line, at) => (at === 0 ? `Cluster ${cluster.name}   ${line}` : line)),
  runLine(run, age),
  ...saidLines(run),
  ...(cluster.etcd === null ? [] : [toleranceText(cluster.etcd).trimEnd()]),
  ...findingLines(cluster.findings),
  ...(cluster.pending === null
    ? []
    : [`Plan ${cluster.pending} is waiting for approval: drover approve ${cluster.pending}`]),
]

/** Collapses each host's lines into a single row. */
const inOneRow = (lines: readonly HostLine[]): readonly (readonly string[])[] =>
  [...Map.groupBy(lines, ({ host }) => host).values()].map((own) => [
    ...(own[0]?.cells.slice(0, -1) ?? []),
    own.map(({ cells }) => cells.at(-1) ?? '').join('; '),
  ])

/** Renders a cluster's full `status --watch` display for the given terminal width. */
export const pictureRows = (sight: Sight, now: number, columns: number): readonly string[] => {
  const age = ageFrom(now)
  const lines = hostLines(sight, age)
  const hosts = hostTable(
    {
      head: hostHead(sight.cluster),
      rows: sight.cluster.members.length > MOST_HOSTS ? inOneRow(lines) : lines.map(({ cells }) => cells),
      hosts: sight.cluster.members.length,
      names: [0],
      isOwn: ([, role]) => role === 'server',
    },
    columns,
  )
  return [...wrapLines(clusterLines(sight, age).map(cleanLine), columns), '', ...hosts]
}
