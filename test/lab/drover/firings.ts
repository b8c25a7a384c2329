import type { JournalRecord } from '@drover/agent'
import type { Host } from '../host.ts'
import { type JournalOf, journalsOf } from './moments.ts'

/** A single-server spec that takes a snapshot every minute and retains two. */
export const EVERY_MINUTE = `cluster: home
k3s: { version: VERSION }
servers: { select: { role: server } }
network: { node: 10.0.0.0/24 }
snapshots: { schedule: "* * * * *", keep: 2 }
`

/** Polling options that allow for three scheduled snapshots on a busy machine. */
export const MINUTES = { limitMs: 280_000, everyMs: 50 }

/** Returns the journals of the snapshots that a host has taken since a Unix time in ms. */
export const takesOf = (host: Host, since: number): readonly JournalOf[] =>
  journalsOf(host, since).filter(({ kind }) => kind === 'snapshot.take')

/** Returns an order's DONE or FAILED record, or undefined while the order is running. */
export const endOf = ({ records }: Pick<JournalOf, 'records'>): JournalRecord | undefined =>
  records.find(({ type }) => type === 'DONE' || type === 'FAILED')

/** Returns the final record type of each finished order. */
export const endsOf = (journals: readonly JournalOf[]): readonly string[] =>
  journals.flatMap((one) => endOf(one)?.type ?? [])

/** Returns the results of the orders that succeeded. */
export const resultsOf = (
  journals: readonly JournalOf[],
): readonly { readonly name: string; readonly grade: string }[] =>
  journals.flatMap((one) => {
    const end = endOf(one)
    return end?.type === 'DONE' ? [end.result as { name: string; grade: string }] : []
  })
