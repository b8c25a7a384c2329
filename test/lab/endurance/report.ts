import type { RoundResult } from './play-round.ts'
import { findOutages } from './promises.ts'

const HEADER = `| event | rounds | acknowledged writes | longest outage | advised commands |
|---|---|---|---|---|`

const kindOf = ({ round }: RoundResult): string => round.map(({ name }) => name).join(' + ')

const formatRow = (kind: string, results: readonly RoundResult[]): string => {
  const orders = results.flatMap((result) => result.orders)
  const share = orders.filter(({ isAcknowledged }) => isAcknowledged).length / orders.length
  const longestMs = Math.max(0, ...findOutages(orders).map(({ from, to }) => to - from))
  const cells = [
    kind,
    results.length,
    `${(100 * share).toFixed(0)}% of ${String(orders.length)}`,
    `${(longestMs / 1000).toFixed(0)} s`,
    results.flatMap(({ commands }) => commands).length,
  ]
  return `| ${cells.join(' | ')} |`
}

/** Returns a Markdown table with the availability for each kind of round. */
export const formatAvailability = (results: readonly RoundResult[]): string =>
  [HEADER, ...[...Map.groupBy(results, kindOf)].map(([kind, own]) => formatRow(kind, own)).toSorted()].join(
    '\n',
  )
