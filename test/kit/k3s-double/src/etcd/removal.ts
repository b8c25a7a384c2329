import { existsSync, renameSync } from 'node:fs'
import { K3S_SAYS } from '../../../etcd-model/k3s-says.ts'
import { writeWhole } from '../files.ts'
import { pause, type World } from '../world.ts'
import { type EtcdApi, etcdApi } from './api.ts'
import { etcdFolder } from './config.ts'
import { listMembers } from './members.ts'

const tombstone = (world: World): string => `${etcdFolder(world)}/tombstone`

/** True if the first reachable member doesn't list a member with this name. */
async function isMissing(world: World, name: string, urls: readonly string[]): Promise<boolean> {
  for (const url of urls) {
    const api = etcdApi(world, url)
    const members = await listMembers(api).catch(() => undefined)
    api.close()
    if (members !== undefined) return members.every((member) => member.name !== name)
  }
  return false
}

/**
 * If the other members no longer list this one, logs that and writes a tombstone, so the next start rejoins.
 */
export async function noteRemoval(world: World, name: string, others: readonly string[]): Promise<boolean> {
  if (!(await isMissing(world, name, others))) return false
  writeWhole(tombstone(world), '')
  world.log('info', K3S_SAYS.removed)
  return true
}

/** True if this server's member was removed from its cluster. */
export const hasTombstone = (world: World): boolean => existsSync(tombstone(world))

/** Moves a removed member's data to a backup directory. */
export function setRemovedAside(world: World): void {
  world.log('info', K3S_SAYS.rejoins)
  renameSync(etcdFolder(world), `${world.paths.db}/etcd-backup-${Math.floor(Date.now() / 1000)}`)
}

async function removeOnce(world: World, api: EtcdApi, name: string): Promise<void> {
  const member = (await listMembers(api)).find((one) => one.name === name)
  if (member === undefined) return
  world.log(
    'info',
    `Removing name=${name} id=${member.id} address=${new URL(member.peerUrls[0] ?? '').hostname} from etcd`,
  )
  await api.call('/v3/cluster/member/remove', { ID: member.id })
  world.note({ event: 'member-removed', name })
}

/**
 * Removes a member by name, retrying every second, because etcd refuses shortly after peers have reconnected.
 */
export async function removeMember(world: World, api: EtcdApi, name: string): Promise<void> {
  while (!world.stopping.aborted) {
    try {
      return await removeOnce(world, api, name)
    } catch (error) {
      world.log(
        'error',
        `error syncing member ${name}: handler managed-etcd-controller: ${String(error)}, requeuing`,
      )
    }
    await pause(world, 1000)
  }
}
