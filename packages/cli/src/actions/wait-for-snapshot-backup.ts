import { Pending, waitFor } from '../client/wait-for.ts'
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
      const all = await io.client().call('snapshot.list')
      return (
        all.some((one) => one.cluster === cluster && one.name === name && one.copied !== null) ||
        new Pending()
      )
    },
    limitMs,
    onTimeout: () => false,
  })
}
