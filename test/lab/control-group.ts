import { existsSync, mkdirSync, readdirSync, readFileSync, rmdirSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'

const top = '/sys/fs/cgroup'
const folderOfLabs = 'drover-lab'

/** Lists this machine's cgroup hierarchies: one with cgroup v2, or one per controller with v1. */
export function hierarchies(): string[] {
  if (existsSync(join(top, 'cgroup.controllers'))) return [top]
  return readdirSync(top)
    .map((name) => join(top, name))
    .filter((path) => existsSync(join(path, 'cgroup.procs')))
}

/** Returns the cgroup hierarchy that is used to find a lab's processes, which always stay in their cgroup. */
export function trackingHierarchy(): string {
  const named = ['systemd', 'unified']
    .map((name) => join(top, name))
    .find((path) => hierarchies().includes(path))
  return named ?? hierarchies()[0] ?? top
}

/** Returns the path of a lab's cgroup in a hierarchy, or of a child cgroup. */
export function groupFolder(hierarchy: string, lab: string, group = ''): string {
  return join(hierarchy, folderOfLabs, lab, group)
}

/**
 * Creates a cgroup for processes that are started inside a host or a vantage point. Returns the path of its
 * `cgroup.procs`.
 */
export function joinableGroup(lab: string, group: string): string {
  const folder = groupFolder(trackingHierarchy(), lab, group)
  mkdirSync(folder, { recursive: true })
  return join(folder, 'cgroup.procs')
}

/** Lists the PIDs in one of a lab's cgroups and its descendants. Without `group`, covers the whole lab. */
export function groupMembers(lab: string, group = ''): number[] {
  return foldersBelow(groupFolder(trackingHierarchy(), lab, group)).flatMap(membersOf)
}

/** Kills processes until the cgroup is empty. Throws if any remain after 15 s. */
export async function killGroup(lab: string, group = ''): Promise<void> {
  const limit = Date.now() + 15_000
  for (let pids = groupMembers(lab, group); pids.length > 0; pids = groupMembers(lab, group)) {
    if (Date.now() > limit) throw new Error(`processes of lab ${lab} do not end: ${pids.join(' ')}`)
    for (const pid of pids) killNow(pid)
    await delay(10)
  }
}

/**
 * Removes a lab's empty cgroups from every hierarchy, and the shared parent cgroup if this was the last lab.
 */
export async function removeGroups(lab: string): Promise<void> {
  for (const hierarchy of hierarchies()) {
    for (const folder of foldersBelow(groupFolder(hierarchy, lab)).reverse()) await removeFolder(folder)
    const labs = join(hierarchy, folderOfLabs)
    if (existsSync(labs) && foldersBelow(labs).length === 1) await removeFolder(labs)
  }
}

/** Lists the paths of a lab's existing cgroups in all hierarchies. */
export function groupFolders(lab: string): string[] {
  return hierarchies().flatMap((hierarchy) => foldersBelow(groupFolder(hierarchy, lab)))
}

/** Sends a signal, SIGKILL by default, to one process. Ignores a process that has already exited. */
export function killNow(pid: number, signal: 'SIGKILL' | 'SIGCONT' = 'SIGKILL'): void {
  try {
    process.kill(pid, signal)
  } catch {
    // The process has already exited.
  }
}

async function removeFolder(folder: string): Promise<void> {
  // A cgroup stays busy briefly after its last process is reaped.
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

function foldersBelow(folder: string): string[] {
  try {
    const entries = readdirSync(folder, { withFileTypes: true })
    return [
      folder,
      ...entries
        .filter((entry) => entry.isDirectory())
        .flatMap((entry) => foldersBelow(join(folder, entry.name))),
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
