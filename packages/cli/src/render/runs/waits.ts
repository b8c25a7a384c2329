import { groupSimilar, formatMessage, formatNameList, type WaitResponse } from '@drover/protocol'
import { formatWaitLimit, formatDuration } from '@drover/protocol/summary'

/**
 * With `now`, each wait shows how long it has lasted. `listsAllHosts` spells out every host name so that the
 * line can be searched.
 */
export type WaitRenderOptions = { readonly now?: number; readonly listsAllHosts?: boolean }

/**
 * Renders waits, grouping similar ones: the hosts, the reason, what ends the wait, and when it will need
 * attention.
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
