import { readdir, readlink } from 'node:fs/promises'
import { basename } from 'node:path'
import type { SocketOwner } from '../core/inventory/conflicts.ts'
import { readText } from './read-files.ts'

/** The cgroups of k3s and its pods. */
const K3S_CGROUP_PATTERN = /\/(?:k3s|k3s-agent)\.service|\/kubepods/

/**
 * The Drover agent's cgroup. Its sockets aren't port conflicts: it listens on k3s's ports for a few seconds
 * to answer network probes, and releases them before any step.
 */
const AGENT_CGROUP_PATTERN = /\/drover-agent\.service/

/**
 * Finds the process that owns each socket inode, as far as /proc shows. If `isManaged`, this host's k3s is
 * Drover's, so processes in its cgroups count as ours.
 */
export const findSocketOwners = async (
  inodes: ReadonlySet<string>,
  isManaged: boolean,
): Promise<ReadonlyMap<string, SocketOwner>> => {
  const owners = new Map<string, SocketOwner>()
  if (inodes.size === 0) return owners
  const pids = (await readdir('/proc')).filter((name) => /^\d+$/.test(name))
  for (const pid of pids) {
    const owned = (await socketsOf(pid)).filter((inode) => inodes.has(inode) && !owners.has(inode))
    if (owned.length === 0) continue
    const owner = await ownerOf(pid, isManaged)
    for (const inode of owned) owners.set(inode, owner)
    if (owners.size === inodes.size) break
  }
  return owners
}

const socketsOf = async (pid: string): Promise<readonly string[]> => {
  const names = await readdir(`/proc/${pid}/fd`).catch(() => [])
  const targets = await Promise.all(names.map((name) => readlink(`/proc/${pid}/fd/${name}`).catch(() => '')))
  return targets.flatMap((target) => /^socket:\[(\d+)\]$/.exec(target)?.[1] ?? [])
}

/** Prefer the executable's name, because a process can rename its threads freely. */
const ownerOf = async (pid: string, isManaged: boolean): Promise<SocketOwner> => {
  const [program, thread, groups, namespace, ours] = await Promise.all([
    readlink(`/proc/${pid}/exe`).catch(() => ''),
    readText(`/proc/${pid}/comm`, 64),
    readText(`/proc/${pid}/cgroup`, 8_192),
    readlink(`/proc/${pid}/ns/pid`).catch(() => null),
    readlink('/proc/self/ns/pid').catch(() => null),
  ])
  const name = basename(program.replace(/ \(deleted\)$/, '')) || (thread ?? '?').trim()
  const where = namespace === null || ours === null || namespace === ours ? '' : ' in a container'
  return {
    name: `${name.slice(0, 32)}${where}`,
    ours: (isManaged && K3S_CGROUP_PATTERN.test(groups ?? '')) || AGENT_CGROUP_PATTERN.test(groups ?? ''),
  }
}
