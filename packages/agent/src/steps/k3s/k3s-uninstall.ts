import { DROVER_LAYOUT, DroverError, K3S_LAYOUT } from '@drover/protocol'
import {
  CALICO_FOLDER,
  CALICO_ROUTE_FLUSHES,
  CILIUM_BPF_LINKS,
  FOLDERS_KEPT_FOR_REJOIN,
  FOLDERS_REMOVED_IF_EMPTY,
  isCniLink,
  isK3sLink,
  K3S_FILES,
  K3S_FOLDERS,
  K3S_MARKER_FILES,
  K3S_RELEASE_PATHS,
  type RealFolderPaths,
} from '../../core/k3s/install/leftovers.ts'
import { hasDroverHeader } from '../../core/k3s/install/unit.ts'
import type { HostReader, HostWriter } from '../../host/host.ts'
import { k3sPrograms, onHost, readClaimFile, readK3sInstallRecord } from '../../host/read/k3s-markers.ts'
import { absolutePath } from '../../host/path.ts'
import { readKubeVipAddress } from '../../host/read/vip.ts'
import { snapshotFolder, snapshotNames } from '../../host/read/snapshots.ts'
import { poll } from '../../host/poll.ts'
import {
  findUnsafeK3sLinks,
  readK3sDirLocations,
  removeK3sFiles,
  scanK3sFiles,
} from '../uninstall/k3s-files.ts'
import {
  findK3sLeftovers,
  findK3sProcessesAndMounts,
  listNetworkLinks,
  MANAGED_UNITS,
} from '../uninstall/leftovers.ts'
import { removeLinkedFolders, removeSpecFiles } from '../files/remove-files.ts'
import { removeCniPacketRules, removeK3sPacketRules } from '../uninstall/packet-rules.ts'
import { removePodRoutes } from '../network/pod-routes.ts'
import { removeClusterSnapshots } from '../uninstall/cluster-snapshots.ts'
import { restoreSysctls } from '../shared/sysctls.ts'
import {
  blocked,
  type BlockedCheck,
  type StepCheckResult,
  type StepContext,
  type StepModule,
} from '../shared/step.ts'
import { findForeignUnitsAndScripts, hasUnrecordedBinary } from '../preconditions/foreign-files.ts'

/**
 * Takes Cilium and Calico out of the host's packet path, and returns what was removed. Their rules can cut
 * the host off once their pods are dead.
 */
const removeCniFromNetwork = async (host: HostWriter): Promise<readonly string[]> => {
  const pins = absolutePath(CILIUM_BPF_LINKS)
  if (await host.files.has(pins)) await host.files.removeTree(pins)
  const links = (await listNetworkLinks(host)).filter(isCniLink)
  for (const name of links) await host.tools.change('ip', ['link', 'delete', name])
  if (await host.files.has(absolutePath(CALICO_FOLDER)))
    for (const args of CALICO_ROUTE_FLUSHES) await host.tools.change('ip', args)
  return [...links.map((name) => `link ${name}`), ...(await removeCniPacketRules(host))]
}
import { stopContainers } from '../restore/stop-containers.ts'

type Context = StepContext<'k3s.uninstall'>

const keptPathsOf = (host: HostReader, { params }: Context): readonly string[] => [
  ...(params.rejoins === true ? FOLDERS_KEPT_FOR_REJOIN : []),
  ...(params.keepsBinary === true ? onHost(host, K3S_RELEASE_PATHS) : []),
]

const checkOwnership = async (host: HostReader, { params }: Context): Promise<BlockedCheck | null> => {
  const claim = await readClaimFile(host)
  if (claim === 'damaged') return blocked('order.claim', 'claim.json is damaged')
  if (claim !== null && claim.cluster !== params.cluster) {
    return blocked('order.claim', `this host belongs to cluster ${claim.cluster}`)
  }
  const isUnmarked = claim === null && (await hasUnrecordedBinary(host))
  const foreign = [
    ...(await findForeignUnitsAndScripts(host)),
    ...(isUnmarked ? [k3sPrograms(host).binary] : []),
  ]
  return foreign.length === 0
    ? null
    : blocked('k3s.foreign', `not installed by Drover: ${foreign.join(', ')}`)
}

const check = async (host: HostReader, context: Context): Promise<StepCheckResult> => {
  const blocker = await checkOwnership(host, context)
  if (blocker !== null) return blocker
  const unsafeLinks = await findUnsafeK3sLinks(host)
  if (unsafeLinks.length > 0) return blocked('k3s.mounts', unsafeLinks.join('; '))
  const left = await findK3sLeftovers(host, keptPathsOf(host, context))
  return left.length === 0
    ? { is: 'satisfied', message: 'there is no k3s here' }
    : { is: 'needed', message: `still here: ${left.slice(0, 8).join(', ')}` }
}

const stopUnits = async (host: HostWriter, context: Context): Promise<void> => {
  for (const name of MANAGED_UNITS) {
    const unit = await host.units.state(name)
    if (unit.load !== 'loaded') continue
    context.reportProgress(`stopping ${name}`)
    await host.units.stop(name)
    if (unit.enabled) await host.units.disable(name)
  }
}

const killAll = async (host: HostWriter, context: Context, locations: RealFolderPaths): Promise<number> => {
  let killed = 0
  await poll(host, { intervalMs: 200, retries: 50 }, async (round) => {
    const { pids } = await findK3sProcessesAndMounts(host, locations)
    if (pids.length === 0) return true
    if (round === 0) context.reportProgress(`stopping container processes (${String(pids.length)})`)
    for (const pid of pids) await host.kernel.kill(pid)
    killed = Math.max(killed, pids.length)
    return false
  })
  return killed
}

/** The cgroups that the kubelet created through systemd. Stopping the top slice stops all below it. */
const PODS_SLICE = 'kubepods.slice'

const stopSlice = async (host: HostWriter): Promise<void> => {
  const slice = await host.units.state(PODS_SLICE)
  if (slice.active === 'active') await host.units.stop(PODS_SLICE)
}

/** Throws if anything stays mounted, because such mounts hold pod volumes whose content must not be deleted. */
const unmountAll = async (host: HostWriter, locations: RealFolderPaths): Promise<readonly string[]> => {
  const { points } = await findK3sProcessesAndMounts(host, locations)
  for (const point of points) {
    const plain = await host.tools.change('umount', ['--', point])
    if (plain.code !== 0) await host.tools.change('umount', ['-l', '--', point])
  }
  const left = (await findK3sProcessesAndMounts(host, locations)).points
  if (left.length > 0) throw new DroverError('k3s.mounts', `can't be unmounted: ${left.join(', ')}`)
  return points
}

const removeLinks = async (host: HostWriter): Promise<readonly string[]> => {
  const spaces = (await host.files.list(absolutePath('/run/netns'))) ?? []
  for (const name of spaces.filter((one) => one.startsWith('cni-')))
    await host.tools.change('ip', ['netns', 'delete', name])
  const links = (await listNetworkLinks(host)).filter(isK3sLink)
  for (const name of links) await host.tools.change('ip', ['link', 'delete', name])
  return links.map((name) => `link ${name}`)
}

const removeFiles = async (host: HostWriter, kept: readonly string[]): Promise<readonly string[]> => {
  const removed = [...(await removeSpecFiles(host)), ...(await removeK3sFiles(host, K3S_FOLDERS, kept))]
  const removeIfPresent = async (path: string, remove: () => Promise<unknown>): Promise<void> => {
    if (kept.includes(path) || !(await host.files.has(absolutePath(path)))) return
    await remove()
    removed.push(path)
  }
  // The original files of an adopted k3s have the cluster's tokens.
  await removeIfPresent(K3S_LAYOUT.beforeDrover, () =>
    host.files.removeTree(absolutePath(K3S_LAYOUT.beforeDrover)),
  )
  const links = (await readK3sInstallRecord(host))?.links ?? []
  for (const link of links)
    if ((await host.files.readLink(absolutePath(link))) === 'k3s')
      await removeIfPresent(link, () => host.files.remove(absolutePath(link)))
  for (const file of onHost(host, K3S_FILES)) {
    const text = /\.(?:sh|service)$/.test(file) ? await host.files.text(absolutePath(file)) : null
    if (text === null || hasDroverHeader(text))
      await removeIfPresent(file, () => host.files.remove(absolutePath(file)))
  }
  return removed
}

const listKeptFiles = async (host: HostReader, kept: readonly string[]): Promise<string[]> => {
  const folders = ['/etc/rancher/k3s', K3S_LAYOUT.dropIns]
  const found: string[] = (await host.files.has(absolutePath(K3S_LAYOUT.nodePassword)))
    ? [K3S_LAYOUT.nodePassword]
    : []
  for (const folder of folders) {
    for (const name of (await host.files.list(absolutePath(folder))) ?? []) {
      const path = `${folder}/${name}`
      if (path !== K3S_LAYOUT.dropIns) found.push(path)
    }
  }
  const snapshots = (await snapshotNames(host)).map(snapshotFolder)
  return [...snapshots, ...found, ...(await scanK3sFiles(host, K3S_FOLDERS, kept)).toKeep].slice(0, 64)
}

const apply = async (host: HostWriter, context: Context): Promise<{ removed: string[] }> => {
  await stopUnits(host, context)
  // An agent that a cluster is restored onto can't be drained first.
  if (context.params.keepsBinary === true) await stopContainers(host, context)
  const locations = await readK3sDirLocations(host)
  const shared = await readKubeVipAddress(host)
  const cni = await removeCniFromNetwork(host)
  const killed = await killAll(host, context, locations)
  // Again, because the CNI's pods may have restored something before they died.
  if (cni.length > 0) await removeCniFromNetwork(host)
  // Remove the virtual IP from this host, because the killed kube-vip pod can't release it.
  if (shared !== null) await host.tools.change('ip', ['-4', 'address', 'flush', 'to', `${shared}/32`])
  await stopSlice(host)
  const points = await unmountAll(host, locations)
  const network = [
    ...cni,
    ...(await removeLinks(host)),
    ...(await removePodRoutes(host)),
    ...(await removeK3sPacketRules(host)),
  ]
  context.reportProgress('removing files')
  const kept = keptPathsOf(host, context)
  const files = await removeFiles(host, kept)
  if (kept.length === 0) await removeLinkedFolders(host)
  const sysctls = await restoreSysctls(host)
  await host.units.reload()
  for (const mark of K3S_MARKER_FILES.filter((one) => !kept.includes(one)))
    await host.files.remove(absolutePath(mark))
  await removeClusterSnapshots(host, context.params)
  const mounted = await host.kernel.mounts()
  for (const folder of FOLDERS_REMOVED_IF_EMPTY.filter((one) => !mounted.includes(one)))
    await host.files.removeEmpty(absolutePath(folder))
  await host.files.remove(absolutePath(DROVER_LAYOUT.claim))
  const processes = killed === 0 ? [] : [`${String(killed)} processes`]
  return {
    removed: [...processes, ...points.map((point) => `mount ${point}`), ...network, ...files, ...sysctls],
  }
}

const verify: StepModule<'k3s.uninstall'>['verify'] = async (host, context, receipt) => {
  const left = await findK3sLeftovers(host, keptPathsOf(host, context))
  if (left.length > 0)
    throw new DroverError('k3s.leftovers', `still there: ${left.slice(0, 20).join(', ')}`, {
      evidence: left.join('\n'),
    })
  const removed = (receipt as { removed?: string[] } | null)?.removed ?? []
  return { removed: removed.slice(0, 256), kept: await listKeptFiles(host, keptPathsOf(host, context)) }
}

/**
 * Removes k3s from the host and verifies that nothing is left. The host's cluster membership record (claim)
 * is removed last, so that an interrupted uninstall can resume.
 */
export const k3sUninstallStep: StepModule<'k3s.uninstall'> = {
  check,
  apply,
  verify,
  undo: 'irreversible',
}
