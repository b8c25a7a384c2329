import { existsSync, mkdirSync, readdirSync, readFileSync, rmdirSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'

const CGROUP_ROOT = '/sys/fs/cgroup'
const LABS_CGROUP = 'drover-lab'

/** Lists this machine's cgroup hierarchies: one with cgroup v2, or one per controller with v1. */
export function cgroupHierarchies(): string[] {
  if (existsSync(join(CGROUP_ROOT, 'cgroup.controllers'))) return [CGROUP_ROOT]
  return readdirSync(CGROUP_ROOT)
    .map((name) => join(CGROUP_ROOT, name))
    .filter((path) => existsSync(join(path, 'cgroup.procs')))
}

/**
 * Returns the cgroup hierarchy in which to look for a lab's processes. Cgroups are used for this because the
 * processes always stay in theirs.
 */
export function processTrackingCgroupRoot(): string {
  const named = ['systemd', 'unified']
    .map((name) => join(CGROUP_ROOT, name))
    .find((path) => cgroupHierarchies().includes(path))
  return named ?? cgroupHierarchies()[0] ?? CGROUP_ROOT
}

/** Returns the path of a lab's cgroup in a hierarchy, or of a child cgroup. */
export function cgroupPath(hierarchy: string, lab: string, group = ''): string {
  return join(hierarchy, LABS_CGROUP, lab, group)
}

/**
 * Creates a cgroup for processes that are started on a lab host or on one of the lab's outside machines, such
 * as the admin machine. Returns the path of its `cgroup.procs`.
 */
export function createJoinableCgroup(lab: string, group: string): string {
  const folder = cgroupPath(processTrackingCgroupRoot(), lab, group)
  mkdirSync(folder, { recursive: true })
  return join(folder, 'cgroup.procs')
}

/** Lists the PIDs in one of a lab's cgroups and its descendants. Without `group`, covers the whole lab. */
export function cgroupPids(lab: string, group = ''): number[] {
  return walkFolders(cgroupPath(processTrackingCgroupRoot(), lab, group)).flatMap(membersOf)
}

/** Kills processes until the cgroup is empty. Throws if any remain after 15 s. */
export async function killCgroup(lab: string, group = ''): Promise<void> {
  const limit = Date.now() + 15_000
  for (let pids = cgroupPids(lab, group); pids.length > 0; pids = cgroupPids(lab, group)) {
    if (Date.now() > limit) throw new Error(`processes of lab ${lab} do not end: ${pids.join(' ')}`)
    for (const pid of pids) signalProcess(pid)
    await delay(10)
  }
}

/** Removes a lab's empty cgroups from every hierarchy, and the shared parent cgroup if this was the last lab. */
export async function removeLabCgroups(lab: string): Promise<void> {
  for (const hierarchy of cgroupHierarchies()) {
    for (const folder of walkFolders(cgroupPath(hierarchy, lab)).reverse()) await removeFolder(folder)
    const labs = join(hierarchy, LABS_CGROUP)
    if (existsSync(labs) && walkFolders(labs).length === 1) await removeFolder(labs)
  }
}

/** Lists the paths of a lab's existing cgroups in all hierarchies. */
export function labCgroupPaths(lab: string): string[] {
  return cgroupHierarchies().flatMap((hierarchy) => walkFolders(cgroupPath(hierarchy, lab)))
}

/** Sends a signal, SIGKILL by default, to one process. Ignores a process that has already exited. */
export function signalProcess(pid: number, signal: 'SIGKILL' | 'SIGCONT' = 'SIGKILL'): void {
  try {
    process.kill(pid, signal)
  } catch {
    // The process has already exited.
  }
}

async function removeFolder(folder: string): Promise<void> {
  // Retry the removal, because a cgroup stays busy briefly after its last process is reaped.
  for (let tries = 0; tries < 100; tries += 1) {
    try {
      rmdirSync(folder)
      return
    } catch {
      if (!existsSync(folder)) return
      await delay(10)
    }
  }
}

export function walkFolders(folder: string): string[] {
  try {
    const entries = readdirSync(folder, { withFileTypes: true })
    return [
      folder,
      ...entries
        .filter((entry) => entry.isDirectory())
        .flatMap((entry) => walkFolders(join(folder, entry.name))),
    ]
  } catch {
    return []
  }
}

function membersOf(folder: string): number[] {
  try {
    return readFileSync(join(folder, 'cgroup.procs'), 'utf8')
      .split('\n')
      .map(Number)
      .filter((pid) => pid > 0)
  } catch {
    return []
  }
}
