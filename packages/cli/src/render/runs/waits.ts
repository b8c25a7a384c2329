import {
  groupSimilar,
  formatMessage,
  formatNameList,
  type WaitResponse,
  type Message,
} from '@drover/protocol'
import { formatWaitLimit, formatDuration } from '@drover/protocol/summary'

/**
 * Options for rendering what a run is waiting for. With `now`, each line shows how long the wait has lasted.
 * `listsAllHosts` prints every host name, so that the output can be searched by host.
 */
export type WaitRenderOptions = { readonly now?: number; readonly listsAllHosts?: boolean }

/**
 * Renders what a run is waiting for, one line per group of similar waits: the hosts, the reason, what ends
 * the wait, and the time limit.
 */
export const waitLines = (
  waits: readonly WaitResponse[],
  { now, listsAllHosts = false }: WaitRenderOptions = {},
): readonly string[] =>
  groupSimilar(waits, ({ reason, on, endsWhen, limitMs }) => ({
    said: reason,
    on,
    apart: `${endsWhen.code} ${String(limitMs)}`,
  })).map(({ said: message, on, all }) => {
    const [ends] = groupSimilar(all, ({ endsWhen }) => ({ said: endsWhen, on }))
    const begun = all.flatMap(({ since }) => since ?? [])
    const since =
      now === undefined || begun.length === 0 ? '' : `, ${formatDuration(now - Math.min(...begun))}`
    const end = ends === undefined ? '' : `; ends when ${formatMessage(ends.said)}`
    const hosts = listsAllHosts ? on.join(', ') : formatNameList(on)
    return `WAIT ${hosts}${since}: ${formatMessage(message)}${end}${formatWaitLimit(all[0])}`
  })

/**
 * Wait reasons that the plan's own steps resolve, so short output omits them. All other waits depend on
 * something external.
 */
const ROUTINE_WAITS: readonly Message['code'][] = [
  'wait.api',
  'wait.claims',
  'wait.member',
  'wait.node',
  'wait.order',
  'wait.prepared',
  'wait.rebooted',
  'wait.upgraded',
  'wait.witness',
]

export const isRoutineWait = ({ reason }: WaitResponse): boolean => ROUTINE_WAITS.includes(reason.code)
