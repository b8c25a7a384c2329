// Each stage finds out what is done already, so running the command again continues.
import { formatNameList } from '@drover/protocol'
import { readClusterRecovery } from '../actions/follow-recovery.ts'
import { listWhenRecovered, restoreVolumes } from '../actions/restore-volumes.ts'
import { CliError } from '../cli-error.ts'
import type { Io } from '../io.ts'
import { checkHosts, rootCommandLine, type SshHost } from '../up/check-hosts.ts'
import { enrolHosts, type EnrolledHost, withEnrolment } from '../up/enrol-hosts.ts'
import { hostsJson, tunnelLines } from '../up/report.ts'
import type { Session } from '../up/session.ts'
import { setUpKubectl } from '../up/set-up-kubectl.ts'
import { readBackupSource, UPLOADED_FOLDER } from './backup-source.ts'
import type { NewSite, SiteOptions } from './options.ts'
import { blockRealHosts, confirmWorkloads, restoreWithoutPods, startWorkloads } from './rehearsal.ts'
import { chooseLostCluster, type ClusterOnSite, recoverCluster } from './restore-cluster.ts'
import { restoreSiteCoordinator } from './restore-coordinator.ts'

const finishRehearsal = async (
  session: Session,
  host: SshHost,
  site: ClusterOnSite,
): Promise<readonly string[]> => {
  const { io, cluster, options } = site
  if (options.workloads === true) {
    await startWorkloads(session, host, site)
    const { volumes } = await listWhenRecovered(io, cluster.name, { refresh: 'true' })
    const claims = volumes.flatMap(({ name, state, backups }) =>
      state === 'lost' && backups.length > 0 ? name : [],
    )
    if (claims.length > 0) await restoreVolumes(io, cluster.name, { body: { claims }, yes: true, wait: true })
  } else await restoreWithoutPods(site)
  return [
    `A copy of ${cluster.name} is running on ${host.label}, ${options.workloads === true ? 'with' : 'without'} its pods. Your profile and kubeconfig are unchanged.`,
    `To look at it: ${rootCommandLine(host, 'k3s kubectl get all,pvc -A')}`,
    "That machine has all of the site's secrets, so wipe it afterwards.",
  ]
}

/** A rehearsal exists to find the claims that a real recovery couldn't restore. */
const throwOnUnsavedClaims = async ({ io, cluster: { name } }: ClusterOnSite): Promise<void> => {
  const { volumes } = await listWhenRecovered(io, name)
  const unsaved = volumes.filter(({ state, backups }) => state === 'lost' && backups.length === 0)
  if (unsaved.length > 0)
    throw new CliError(
      3,
      `the backups lack ${formatNameList(
        unsaved.map((one) => one.name),
        20,
      )}`,
      {
        remedy: `To see why, run this against the real site: drover get volumes ${name}`,
      },
    )
}

/** A copy on the coordinator's own disk must not count as an off-site target. */
const dropUploadedFolder = async (io: Io): Promise<readonly string[]> => {
  const uploaded = (await io.client().call('target.list')).find(({ url }) => url === UPLOADED_FOLDER)
  if (uploaded === undefined) return []
  await io.client().call('target.remove', { params: { name: uploaded.name } })
  return [
    `You can delete ${UPLOADED_FOLDER} on the first host. Check the off-site targets with: drover backup target list`,
  ]
}

/** Reinstalled machines have their old names by now. */
const withCurrentNames = async (
  io: Io,
  enrolled: readonly EnrolledHost[],
): Promise<readonly EnrolledHost[]> => {
  const all = await io.client().call('host.list')
  return enrolled.map((one) => ({ ...one, host: all.find(({ id }) => id === one.host.id) ?? one.host }))
}

const finishSite = async (
  session: Session,
  { io, cluster: { name } }: ClusterOnSite,
  hosts: readonly EnrolledHost[],
): Promise<readonly string[]> => {
  const kubectl = await setUpKubectl(session, io, { name, hosts })
  const notes = await dropUploadedFolder(io)
  const lost = (await io.client().call('host.list')).filter(({ replacedIn }) => replacedIn === name)
  return [
    `${name} is restored on ${formatNameList(hosts.map(({ host }) => host.name))}, and kubectl uses the context ${kubectl.context} in ${kubectl.path}.`,
    ...notes,
    ...lost.map((host) => `To revoke the key of the lost host ${host.name}: drover delete host ${host.name}`),
  ]
}

/** Restores the coordinator, one cluster and its volumes onto new hosts. Returns the result for `-o json`. */
export const restoreSite = async (
  session: Session,
  names: readonly string[],
  options: SiteOptions,
): Promise<object> => {
  const isRehearsal = options.rehearse === true
  const source = await readBackupSource(session.progress.io, options)
  await confirmWorkloads(session, options)
  const hosts = (await checkHosts(session, names, {})).hosts as NewSite['hosts']
  const coordinator = await restoreSiteCoordinator(session, { hosts, options }, source)
  const { io } = coordinator
  const cluster = await chooseLostCluster(session, io, options)
  const enrolled = await withEnrolment(session, { io, hosts, label: [] }, (one) =>
    enrolHosts(session, io, one),
  )
  const site = { io, cluster, hosts: enrolled.map(({ host }) => host.name), options }
  session.ifInterrupted('The coordinator is restored.')
  if (isRehearsal) await blockRealHosts(session, hosts[0], site)
  await recoverCluster(session, site).catch(async (error: unknown) => {
    // Whatever is still missing, the user needs kubectl to see to it.
    if (!isRehearsal && (await readClusterRecovery(io, cluster.name))?.state === 'done')
      await setUpKubectl(session, io, { name: cluster.name, hosts: await withCurrentNames(io, enrolled) })
    throw error
  })
  const named = await withCurrentNames(io, enrolled)
  const lines = isRehearsal
    ? await finishRehearsal(session, hosts[0], site)
    : [...(await finishSite(session, site, named)), ...tunnelLines({ coordinator })]
  for (const line of ['', ...lines]) session.progress.print(line)
  if (isRehearsal) await throwOnUnsavedClaims(site)
  return {
    cluster: cluster.name,
    coordinator: coordinator.url,
    hosts: hostsJson(named),
    rehearsal: isRehearsal,
  }
}
