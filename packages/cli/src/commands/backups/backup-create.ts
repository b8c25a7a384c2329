import {
  backUpAllVolumes,
  describeVolumeBackups,
  throwOnUnsavedVolumes,
} from '../../actions/back-up-volumes.ts'
import { requestSnapshot } from '../../actions/request-snapshot.ts'
import { waitForSnapshotBackup } from '../../actions/wait-for-snapshot-backup.ts'
import { CliError } from '../../cli-error.ts'
import type { CliCommand } from '../../command.ts'
import { addClusterArgument } from '../../input/cluster-argument.ts'
import { alwaysWaitsOption } from '../../input/shared-options.ts'
import type { Io } from '../../io.ts'
import { printResult } from '../../output.ts'
import { fetchCluster } from '../../queries/resources.ts'

const COPY_LIMIT_MS = 300_000

const HELP = `
A snapshot has the cluster's Kubernetes objects, and stays on a server. A backup is its encrypted copy elsewhere.
The data in volumes is backed up too.
Example: drover backup create home`

const createBackup = async (io: Io, cluster: string): Promise<void> => {
  const { spec } = await fetchCluster(io, cluster)
  io.err(`Taking a snapshot of ${cluster} …\n`)
  const snapshot = await requestSnapshot(io, cluster)
  io.err(`Took snapshot ${snapshot}.\n`)
  const volumes = spec?.volumeBackups === false ? null : await backUpAllVolumes(io, cluster)
  const isBackedUp = await waitForSnapshotBackup(io, { cluster, name: snapshot }, COPY_LIMIT_MS)
  const objects = isBackedUp ? `backed up the objects of ${cluster} as snapshot ${snapshot}\n` : ''
  const data =
    volumes === null
      ? "The data in volumes isn't backed up, because the spec has volumeBackups: false.\n"
      : describeVolumeBackups(volumes)
  printResult(io, { cluster, snapshot, isBackedUp, volumes }, objects + data)
  if (!isBackedUp)
    throw new CliError(1, `snapshot ${snapshot} is on its server, but has no backup yet`, {
      remedy: `See why with drover status ${cluster}`,
    })
  throwOnUnsavedVolumes(cluster, volumes ?? [])
}

/** `drover backup create [CLUSTER]` */
export const backupCreate: CliCommand = (command, io) => {
  addClusterArgument(command, io)
    .description("back up a cluster's objects and volumes now, and wait for the result")
    .addOption(alwaysWaitsOption())
    .addHelpText('after', HELP)
    .action((cluster: string) => createBackup(io, cluster))
}
