import { formatDuration } from '@drover/protocol/summary'
import { nullOnCliError } from '../cli-error.ts'
import type { Io } from '../io.ts'

const POLL_INTERVAL_MS = 1000
const PROGRESS_INTERVAL_MS = 30_000

type Snapshot = { readonly cluster: string; readonly name: string }

/** Waits until a snapshot has its encrypted copy. Returns false if it has none in time. */
export const waitForSnapshotBackup = async (
  io: Io,
  { cluster, name }: Snapshot,
  limitMs: number,
): Promise<boolean> => {
  io.err(`Waiting for the backup of snapshot ${name} …\n`)
  const began = io.now()
  for (let shownAt = began; io.now() - began < limitMs; await io.sleep(POLL_INTERVAL_MS)) {
    // The backup goes on while the coordinator restarts.
    const all = (await io.client().call('snapshot.list').catch(nullOnCliError)) ?? []
    if (all.some((one) => one.cluster === cluster && one.name === name && one.copied !== null)) return true
    if (io.now() - shownAt < PROGRESS_INTERVAL_MS) continue
    shownAt = io.now()
    io.err(
      `  still waiting after ${formatDuration(shownAt - began)}, of at most ${formatDuration(limitMs)}\n`,
    )
  }
  return false
}
