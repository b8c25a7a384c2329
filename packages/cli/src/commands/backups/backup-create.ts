import { backUpVolumes, describeVolumeBackups, throwOnUnsavedVolumes } from '../../actions/back-up-volumes.ts'
import { requestSnapshot } from '../../actions/request-snapshot.ts'
import { CliError } from '../../cli-error.ts'
import type { CliCommand } from '../../command.ts'
import { addClusterArgument } from '../../input/cluster-argument.ts'
import { alwaysWaitsOption } from '../../input/shared-options.ts'
import type { Io } from '../../io.ts'
import { printResult } from '../../output.ts'
import { fetchCluster } from '../../queries/resources.ts'

const POLL_INTERVAL_MS = 1000
const COPY_LIMIT_MS = 300_000

const HELP = `
A snapshot has the cluster's Kubernetes objects, and stays on a server. A backup is its encrypted copy elsewhere.
The data in volumes is included if the spec has volumeBackups.
Example: drover backup create home`

/** Returns false if the snapshot has no encrypted copy in time. */
const waitForCopy = async (io: Io, cluster: string, name: string): Promise<boolean> => {
  for (const began = io.now(); io.now() - began < COPY_LIMIT_MS; await io.sleep(POLL_INTERVAL_MS)) {
    const all = await io.client().call('snapshot.list')
    if (all.some((one) => one.cluster === cluster && one.name === name && one.copied !== null)) return true
  }
  return false
}

const createBackup = async (io: Io, cluster: string): Promise<void> => {
  const { spec } = await fetchCluster(io, cluster)
  io.err(`Taking a snapshot of ${cluster} …\n`)
  const snapshot = await requestSnapshot(io, cluster)
  const volumes = (spec?.volumeBackups ?? false) === false ? null : await backUpVolumes(io, cluster, {})
  io.err(`Waiting for the backup of snapshot ${snapshot} …\n`)
  const isBackedUp = await waitForCopy(io, cluster, snapshot)
  const objects = isBackedUp ? `backed up the objects of ${cluster} as snapshot ${snapshot}\n` : ''
  const data =
    volumes === null
      ? "The data in volumes isn't backed up. For that, add volumeBackups: true to the spec and apply it.\n"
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
    .alias('now')
    .description("back up a cluster's objects and volumes now, and wait for the result")
    .addOption(alwaysWaitsOption())
    .addHelpText('after', HELP)
    .action((cluster: string) => createBackup(io, cluster))
}
