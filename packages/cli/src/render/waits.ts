import { groupAlike, render, shortNames, type WaitShown } from '@drover/protocol'
import { asksAfter, span } from '@drover/protocol/say'

/**
 * With `now`, each wait shows how long it has lasted. `listsAllHosts` spells out every host name so that the
 * line can be searched.
 */
export type WaitView = { readonly now?: number; readonly isWhole?: boolean }

/**
 * Renders waits, grouping similar ones: the hosts, the reason, what ends the wait, and when it will need
 * attention.
 */
export const waitLines = (
  waits: readonly WaitShown[],
  { now, isWhole = false }: WaitView = {},
): readonly string[] =>
  groupAlike(waits, ({ reason, on, endsWhen, limitMs }) => ({
    said: reason,
    on,
    apart: `${endsWhen.code} ${String(limitMs)}`,
  })).map(({ said, on, all }) => {
    const [ends] = groupAlike(all, ({ endsWhen }) => ({ said: endsWhen, on }))
    const begun = all.flatMap(({ since }) => since ?? [])
    const since = now === undefined || begun.length === 0 ? '' : `, ${span(now - Math.min(...begun))}`
    const end = ends === undefined ? '' : `; ends when ${render(ends.said)}`
    const who = isWhole ? on.join(', ') : shortNames(on)
    return `WAIT ${who}${since}: ${render(said)}${end}${asksAfter(all[0])}`
  })
