import type { JournalRecord } from '@drover/agent'
import type { Host } from '../host.ts'
import { type StepJournal, readStepJournals } from './journal-triggers.ts'

/** A single-server spec that takes a snapshot every minute and retains two. */
export const SNAPSHOT_EVERY_MINUTE_SPEC = `cluster: home
k3s: { version: VERSION }
servers: { select: { role: server } }
network: { node: 10.0.0.0/24 }
snapshots: { schedule: "* * * * *", keep: 2 }
`

/** Polling options that allow for three scheduled snapshots on a busy machine. */
export const SCHEDULE_POLL_OPTIONS = { limitMs: 280_000, everyMs: 50 }

/** Returns the journals of the snapshots that a host has taken since a Unix time in ms. */
export const snapshotJournalsOf = (host: Host, since: number): readonly StepJournal[] =>
  readStepJournals(host, since).filter(({ kind }) => kind === 'snapshot.take')

/** Returns the DONE or FAILED record from a step's journal, or undefined while the step is running. */
export const finalJournalRecordOf = ({ records }: Pick<StepJournal, 'records'>): JournalRecord | undefined =>
  records.find(({ type }) => type === 'DONE' || type === 'FAILED')

/** Returns `DONE` or `FAILED` for each step that has finished. */
export const finishedStepOutcomes = (journals: readonly StepJournal[]): readonly string[] =>
  journals.flatMap((one) => finalJournalRecordOf(one)?.type ?? [])

/** Returns the results of the snapshot steps that succeeded. */
export const snapshotResultsOf = (
  journals: readonly StepJournal[],
): readonly { readonly name: string; readonly grade: string }[] =>
  journals.flatMap((one) => {
    const end = finalJournalRecordOf(one)
    return end?.type === 'DONE' ? [end.result as { name: string; grade: string }] : []
  })
