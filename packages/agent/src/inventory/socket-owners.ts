import { readdir, readlink } from 'node:fs/promises'
import { basename } from 'node:path'
import type { Owner } from '../core/inventory/used-ports.ts'
import { readText } from './read-text.ts'

/** The cgroups of k3s and its pods. */
const OF_K3S = /\/(?:k3s|k3s-agent)\.service|\/kubepods/

/**
 * The Drover agent listens on k3s's ports for a few seconds to answer probes, and releases them before any
 * step.
 */
const OF_AGENT = /\/drover-agent\.service/

/**
 * Finds the process that owns each socket inode, as far as /proc shows. If `isManaged`, this host's k3s is
 * Drover's, so processes in its cgroups count as ours.
 */
export const socketOwners = async (
  inodes: ReadonlySet<string>,
  marked: boolean,
): Promise<ReadonlyMap<string, Owner>> => {
  const owners = new Map<string, Owner>()
  if (inodes.size === 0) return owners
  const pids = (await readdir('/proc')).filter((name) => /^\d+$/.test(name))
  for (const pid of pids) {
    const held = (await socketsOf(pid)).filter((inode) => inodes.has(inode) && !owners.has(inode))
    if (held.length === 0) continue
    const owner = await ownerOf(pid, marked)
    for (const inode of held) owners.set(inode, owner)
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
const ownerOf = async (pid: string, marked: boolean): Promise<Owner> => {
  const [program, thread, groups, seen, ours] = await Promise.all([
    readlink(`/proc/${pid}/exe`).catch(() => ''),
    readText(`/proc/${pid}/comm`, 64),
    readText(`/proc/${pid}/cgroup`, 8_192),
    readlink(`/proc/${pid}/ns/pid`).catch(() => null),
    readlink('/proc/self/ns/pid').catch(() => null),
  ])
  const name = basename(program.replace(/ \(deleted\)$/, '')) || (thread ?? '?').trim()
  const where = seen === null || ours === null || seen === ours ? '' : ' in a container'
  return {
    name: `${name.slice(0, 32)}${where}`,
    ours: (marked && OF_K3S.test(groups ?? '')) || OF_AGENT.test(groups ?? ''),
  }
}
