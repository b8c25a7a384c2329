// Each stage finds out what is done already, so running the command again continues.
import { formatNameList } from '@drover/protocol'
import { recoverVolumes } from '../actions/recover-volumes.ts'
import { offerConfirmation } from '../coordinator/finish-recovery.ts'
import type { Io } from '../io.ts'
import { overrideIo } from '../override-io.ts'
import { fetchCluster } from '../queries/resources.ts'
import { checkHosts, rootCommandLine, type SshHost } from '../up/check-hosts.ts'
import { enrolHosts, type EnrolledHost, withEnrolment } from '../up/enrol-hosts.ts'
import { hostsJson, tunnelLines } from '../up/report.ts'
import type { Session } from '../up/session.ts'
import { setUpKubectl } from '../up/set-up-kubectl.ts'
import { describeSpecChange } from '../up/spec-change.ts'
import { readBackupSource, UPLOADED_FOLDER } from './backup-source.ts'
import type { NewSite, SiteOptions } from './options.ts'
import { blockRealHosts, confirmWorkloads, restoreWithoutPods, startWorkloads } from './rehearsal.ts'
import {
  addOtherHosts,
  chooseLostCluster,
  type ClusterOnSite,
  restoreOntoFirstHost,
} from './restore-cluster.ts'
import { restoreSiteCoordinator } from './restore-coordinator.ts'

const finishRehearsal = async (
  session: Session,
  host: SshHost,
  site: ClusterOnSite,
): Promise<readonly string[]> => {
  const { io, cluster, options } = site
  if (options.workloads === true) {
    await startWorkloads(session, host, site)
    await recoverVolumes(io, cluster.name, { ...options, awaitsEarlier: true })
  } else await restoreWithoutPods(site)
  return [
    `A copy of ${cluster.name} is running on ${host.label}, ${options.workloads === true ? 'with' : 'without'} its pods. Your profile and kubeconfig are unchanged.`,
    `To look at it: ${rootCommandLine(host, 'k3s kubectl get all,pvc -A')}`,
    "That machine has all of the site's secrets, so wipe it afterwards.",
  ]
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

const finishSite = async (
  session: Session,
  site: ClusterOnSite,
  hosts: readonly EnrolledHost[],
): Promise<readonly string[]> => {
  const { io, cluster, options } = site
  const { name } = cluster
  await addOtherHosts(site)
  const kubectl = await setUpKubectl(session, io, { name, hosts })
  session.ifInterrupted(
    `Cluster ${name} is running, and an approved restore of its volumes goes on by itself.`,
  )
  session.progress.pause()
  await recoverVolumes(io, name, { ...options, awaitsEarlier: true })
  const notes = await dropUploadedFolder(io)
  await offerConfirmation(io, options.yes === true)
  io.out(describeSpecChange(cluster, await fetchCluster(io, name)))
  const lost = (await io.client().call('host.list')).filter(({ replacedIn }) => replacedIn === name)
  return [
    `${name} is restored on ${formatNameList(site.hosts)}, and kubectl uses the context ${kubectl.context} in ${kubectl.path}.`,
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
  // Each run would end with advice that this command follows by itself.
  const io = overrideIo(coordinator.io, {
    out: (text) => coordinator.io.out(text.replace(/^Next: .*\n/m, '')),
  })
  const cluster = await chooseLostCluster(session, io, options)
  const enrolled = await withEnrolment(session, { io, hosts, label: [] }, (one) =>
    enrolHosts(session, io, one),
  )
  const site = { io, cluster, hosts: enrolled.map(({ host }) => host.name), options }
  session.ifInterrupted('The coordinator is restored, and an approved run goes on by itself.')
  if (isRehearsal) await blockRealHosts(session, hosts[0], site)
  await restoreOntoFirstHost(session, site)
  const lines = isRehearsal
    ? await finishRehearsal(session, hosts[0], site)
    : [...(await finishSite(session, site, enrolled)), ...tunnelLines({ coordinator })]
  for (const line of ['', ...lines]) session.progress.print(line)
  return {
    cluster: cluster.name,
    coordinator: coordinator.url,
    hosts: hostsJson(enrolled),
    rehearsal: isRehearsal,
  }
}
