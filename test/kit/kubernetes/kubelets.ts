// A stand-in for the kubelets. It runs no containers: it mounts volumes, calls hooks and reports the status.
import { existsSync, mkdirSync } from 'node:fs'
import type { ApiClient } from './api-client.ts'
import type { Machines } from './machine.ts'
import { type Claim, pathOf, type Pod, type Volume } from './objects.ts'
import { folderOfVolume } from './provisioner.ts'

/** The real folders of a pod's claims by the claims' names, and of its hostPath volumes by the volumes'. */
export type PodFolders = Readonly<Record<string, string>>

export type PodOutcome = 'ready' | 'unready' | 'succeeded' | 'failed'

export type PodHooks = {
  /**
   * Called once the pod's volumes are mounted. The pod is Pending until it returns, and then ready by
   * default.
   */
  start?: (pod: Pod, folders: PodFolders) => PodOutcome | undefined | Promise<PodOutcome | undefined>
  /** Called when a started pod is deleted. The pod is Terminating until it returns. */
  stop?: (pod: Pod) => unknown
}

const PHASES = { ready: 'Running', unready: 'Running', succeeded: 'Succeeded', failed: 'Failed' } as const

const containerStateOf = (outcome: PodOutcome): object =>
  PHASES[outcome] === 'Running' ? { running: {} } : { terminated: { exitCode: outcome === 'failed' ? 1 : 0 } }

/** A pod needs an address to count as a Service's endpoint. Nothing connects to it. */
const addressOf = ({ metadata: { uid } }: Pod): object => {
  const ip = `10.42.${Buffer.from(uid.slice(0, 4), 'hex').join('.')}`
  return { podIP: ip, podIPs: [{ ip }] }
}

/** Reports a pod's status, as its kubelet would. */
export const reportPod = async (api: ApiClient, pod: Pod, outcome: PodOutcome): Promise<void> => {
  const ready = outcome === 'ready'
  const lastTransitionTime = new Date().toISOString().replace(/\.\d+/, '')
  const containerStatuses = pod.spec.containers.map(({ name, image }) => ({
    name,
    image,
    imageID: '',
    containerID: `stand-in://${pod.metadata.uid}`,
    ready,
    restartCount: 0,
    state: containerStateOf(outcome),
  }))
  const conditions = [{ type: 'Ready', status: ready ? 'True' : 'False', lastTransitionTime }]
  await api.send('PATCH', `${pathOf('pods', pod)}/status`, {
    metadata: { uid: pod.metadata.uid },
    status: { phase: PHASES[outcome], ...addressOf(pod), conditions, containerStatuses },
  })
}

const mountClaim = async (api: ApiClient, path: string, root: string): Promise<string | null> => {
  const claim = await api.get<Claim>(path)
  if (claim?.status.phase !== 'Bound' || claim.metadata.deletionTimestamp !== undefined) return null
  const volume = await api.get<Volume>(`/api/v1/persistentvolumes/${claim.spec.volumeName ?? ''}`)
  if (volume === null) return null
  const folder = `${root}${folderOfVolume(volume)}`
  if (volume.spec.hostPath !== undefined) mkdirSync(folder, { recursive: true })
  return existsSync(folder) ? folder : null
}

const mountHostPath = (path: string, type = ''): string | null => {
  if (type === 'DirectoryOrCreate') mkdirSync(path, { recursive: true })
  return type === '' || type === 'FileOrCreate' || existsSync(path) ? path : null
}

/** Returns null if a volume can't be mounted yet. */
const mountVolumes = async (api: ApiClient, pod: Pod, root: string): Promise<PodFolders | null> => {
  const claims = `/api/v1/namespaces/${pod.metadata.namespace ?? ''}/persistentvolumeclaims`
  const folders: Record<string, string | null> = {}
  for (const { name, hostPath, persistentVolumeClaim: claim } of pod.spec.volumes ?? []) {
    if (hostPath !== undefined) folders[name] = mountHostPath(`${root}${hostPath.path}`, hostPath.type)
    if (claim !== undefined)
      folders[claim.claimName] = await mountClaim(api, `${claims}/${claim.claimName}`, root)
  }
  return Object.values(folders).includes(null) ? null : (folders as PodFolders)
}

type KubeletOptions = {
  readonly api: ApiClient
  readonly machines: Machines
  readonly hooks: PodHooks
  readonly onError: (error: unknown) => void
}

/** Returns a function that runs one round of all kubelets. A hook that waits holds up only its own pod. */
export const createKubelets = ({ api, machines, hooks, onError }: KubeletOptions): (() => Promise<void>) => {
  const started = new Set<string>()
  const stopping = new Set<string>()
  const start = async (pod: Pod, folders: PodFolders): Promise<void> => {
    started.add(pod.metadata.uid)
    await reportPod(api, pod, (await hooks.start?.(pod, folders)) ?? 'ready')
  }
  const stop = async (pod: Pod): Promise<void> => {
    const { uid } = pod.metadata
    stopping.add(uid)
    if (started.has(uid)) await hooks.stop?.(pod)
    await api.send('DELETE', pathOf('pods', pod), { gracePeriodSeconds: 0, preconditions: { uid } })
  }
  const sync = async (pod: Pod): Promise<void> => {
    const { uid, deletionTimestamp } = pod.metadata
    const machine = machines.get(pod.spec.nodeName ?? '')
    if (machine?.isOn !== true || stopping.has(uid)) return
    if (deletionTimestamp !== undefined) return void stop(pod).catch(onError)
    const hasEnded = ['Succeeded', 'Failed'].includes(pod.status.phase)
    const folders = started.has(uid) || hasEnded ? null : await mountVolumes(api, pod, machine.root)
    if (folders !== null) void start(pod, folders).catch(onError)
  }
  return async () => {
    for (const pod of await api.list<Pod>('/api/v1/pods')) await sync(pod)
  }
}
