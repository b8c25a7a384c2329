import { formatDuration } from '@drover/protocol/summary'
import { asProblem, CliError } from '../cli-error.ts'
import type { Io } from '../io.ts'

const POLL_INTERVAL_MS = 1000
const PROGRESS_INTERVAL_MS = 30_000

type Snapshot = { readonly cluster: string; readonly name: string }

const isBackedUp = async (io: Io, { cluster, name }: Snapshot): Promise<boolean> => {
  const all = await io.client().call('snapshot.list')
  return all.some((one) => one.cluster === cluster && one.name === name && one.copied !== null)
}

/** Waits until a snapshot has its encrypted copy. Returns false if it has none in time. */
export const waitForSnapshotBackup = async (
  io: Io,
  snapshot: Snapshot,
  limitMs: number,
): Promise<boolean> => {
  io.err(`Waiting for the backup of snapshot ${snapshot.name} …\n`)
  const began = io.now()
  for (let shownAt = began; io.now() - began < limitMs; await io.sleep(POLL_INTERVAL_MS)) {
    // The backup goes on while the coordinator restarts, so only a refusal ends the wait.
    const result = await isBackedUp(io, snapshot).catch(asProblem)
    if (result === true) return true
    if (result instanceof CliError && result.exitCode === 3) throw result
    if (io.now() - shownAt < PROGRESS_INTERVAL_MS) continue
    shownAt = io.now()
    const cause = result === false ? '' : `: ${result.message}`
    io.err(
      `  still waiting after ${formatDuration(shownAt - began)}, of at most ${formatDuration(limitMs)}${cause}\n`,
    )
  }
  return false
}
