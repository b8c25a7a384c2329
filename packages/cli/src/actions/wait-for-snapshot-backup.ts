import { Pending, waitFor } from '../client/wait-for.ts'
import { fetchSnapshots } from '../queries/backups.ts'
import type { Io } from '../io.ts'

type Snapshot = { readonly cluster: string; readonly name: string }

/** Waits until a snapshot has its encrypted copy. Returns false if it has none in time. */
export const waitForSnapshotBackup = (
  io: Io,
  { cluster, name }: Snapshot,
  limitMs: number,
): Promise<boolean> => {
  const what = `the backup of snapshot ${name}`
  io.err(`Waiting for ${what} …\n`)
  return waitFor<boolean>(io, {
    what,
    poll: async () => {
      const all = await fetchSnapshots(io, cluster)
      return all.some((one) => one.name === name && one.copied !== null) || new Pending()
    },
    limitMs,
    onTimeout: () => false,
  })
}
