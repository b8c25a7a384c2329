// Reads memory figures from the kernel alone, so that it works while k3s hangs.
import { meminfoBytes } from '../../core/linux/proc.ts'
import type { HostReader } from '../host.ts'
import { absolutePath } from '../path.ts'

/** A limit, and how much of it isn't in use, in bytes. Cached files that the kernel can drop count as free. */
export type MemoryBudget = { readonly total: number; readonly free: number }

export type MemorySample = {
  readonly host: MemoryBudget
  /** Null if the pods may use all of the host's memory. */
  readonly pods: MemoryBudget | null
  /** The share of the last ten seconds in which all tasks waited for memory, in percent. */
  readonly stalledPercent: number
  /** Counters: the kernel's kills, and how often the pods together have reached their limit. */
  readonly kills: number
  readonly limitHits: number
  /** True in a container on cgroup v1, whose `kills` include those of its neighbours. */
  readonly areKillsShared: boolean
  /** How often any limit of a pod or container was exceeded. Only cgroup v2 counts that. */
  readonly cgroupOoms: number
}

const CGROUP_V2 = {
  root: '/sys/fs/cgroup',
  limit: 'memory.max',
  usage: 'memory.current',
  peak: 'memory.peak',
  cache: /^inactive_file (\d+)/m,
  limitHits: ['memory.events.local', /^oom (\d+)/m],
} as const
const CGROUP_V1 = {
  root: '/sys/fs/cgroup/memory',
  limit: 'memory.limit_in_bytes',
  usage: 'memory.usage_in_bytes',
  peak: 'memory.max_usage_in_bytes',
  cache: /^total_inactive_file (\d+)/m,
  limitHits: ['memory.failcnt', /^(\d+)/],
} as const

/** The names of the systemd and cgroupfs drivers. */
const PODS_CGROUPS = ['kubepods.slice', 'kubepods']
const POD_CGROUP = /pod([\da-f_-]{32,36})(?:\.slice)?$/
const QOS_CGROUP = /(?:besteffort|burstable)(?:\.slice)?$/

const list = async ({ files }: HostReader, path: string): Promise<readonly string[]> =>
  (await files.list(absolutePath(path)).catch(() => null)) ?? []

/** Returns 0 for what this kernel lacks, and for a cgroup that has just gone. */
const readNumber = async ({ files }: HostReader, path: string, pattern = /^(\d+)/): Promise<number> =>
  Number(pattern.exec((await files.text(absolutePath(path)).catch(() => null)) ?? '')?.[1] ?? 0)

const openCgroups = async (host: HostReader) => {
  const layout = (await host.files.has(absolutePath(CGROUP_V1.root))) ? CGROUP_V1 : CGROUP_V2
  const pods = (await list(host, layout.root)).find((name) => PODS_CGROUPS.includes(name)) ?? 'kubepods'
  const workingSetOf = async (folder: string): Promise<number> =>
    (await readNumber(host, `${folder}/${layout.usage}`)) -
    (await readNumber(host, `${folder}/memory.stat`, layout.cache))
  const budgetOf = async (folder: string, outerTotal: number): Promise<MemoryBudget | null> => {
    const total = await readNumber(host, `${folder}/${layout.limit}`)
    return total > 0 && total < outerTotal ? { total, free: total - (await workingSetOf(folder)) } : null
  }
  return { ...layout, pods: `${layout.root}/${pods}`, workingSetOf, budgetOf }
}

/** In a container, the host's limit is that of its root cgroup. */
export const readMemorySample = async (host: HostReader): Promise<MemorySample> => {
  const meminfo = (await host.files.text(absolutePath('/proc/meminfo'))) ?? ''
  const machine = { total: meminfoBytes(meminfo, 'MemTotal'), free: meminfoBytes(meminfo, 'MemAvailable') }
  const {
    root,
    pods,
    budgetOf,
    limitHits: [hitsFile, hitsPattern],
  } = await openCgroups(host)
  // Only a container's root cgroup has this file.
  const ownEvents = absolutePath(`${root}/memory.events`)
  const hasOwnEvents = await host.files.has(ownEvents)
  return {
    host: (await budgetOf(root, machine.total + 1)) ?? machine,
    pods: await budgetOf(pods, machine.total),
    stalledPercent: await readNumber(host, '/proc/pressure/memory', /^full avg10=(\d+)/m),
    kills: await readNumber(host, hasOwnEvents ? ownEvents : '/proc/vmstat', /^oom_kill (\d+)/m),
    areKillsShared: !hasOwnEvents && (await host.files.has(absolutePath('/run/systemd/container'))),
    limitHits: await readNumber(host, `${pods}/${hitsFile}`, hitsPattern),
    cgroupOoms: await readNumber(host, `${pods}/memory.events`, /^oom (\d+)/m),
  }
}

const listPodCgroups = async (host: HostReader, parent: string): Promise<readonly string[]> => {
  const found: string[] = []
  for (const name of await list(host, parent)) {
    if (POD_CGROUP.test(name)) found.push(`${parent}/${name}`)
    else if (QOS_CGROUP.test(name)) found.push(...(await listPodCgroups(host, `${parent}/${name}`)))
  }
  return found
}

/** Names the pod that uses the most memory, or has done so at its peak. Its log folder is NAMESPACE_NAME_UID. */
export const readLargestPod = async (host: HostReader, when: 'now' | 'peak'): Promise<string | undefined> => {
  const { pods, peak, workingSetOf } = await openCgroups(host)
  let largest = { folder: '', bytes: 0 }
  for (const folder of await listPodCgroups(host, pods)) {
    const bytes = when === 'now' ? await workingSetOf(folder) : await readNumber(host, `${folder}/${peak}`)
    if (bytes > largest.bytes) largest = { folder, bytes }
  }
  const uid = POD_CGROUP.exec(largest.folder)?.[1]?.replaceAll('_', '-') ?? ''
  return (await list(host, '/var/log/pods'))
    .find((name) => name.endsWith(`_${uid}`))
    ?.split('_', 2)
    .join('/')
}
