import { existsSync, renameSync } from 'node:fs'
import { K3S_ETCD_LOG } from '../../../etcd-model/k3s-log-messages.ts'
import { writeAtomically } from '../files.ts'
import { pause, type FakeK3sContext } from '../context.ts'
import { type EtcdApi, etcdApi } from './api.ts'
import { etcdFolder } from './config.ts'
import { listMembers } from './members.ts'

const tombstone = (context: FakeK3sContext): string => `${etcdFolder(context)}/tombstone`

/** True if the first reachable member doesn't list a member with this name. */
async function isMissing(context: FakeK3sContext, name: string, urls: readonly string[]): Promise<boolean> {
  for (const url of urls) {
    const api = etcdApi(context, url)
    const members = await listMembers(api).catch(() => undefined)
    api.close()
    if (members !== undefined) return members.every((member) => member.name !== name)
  }
  return false
}

/** If the other members no longer list this one, logs that and writes a tombstone, so the next start rejoins. */
export async function markIfRemoved(
  context: FakeK3sContext,
  name: string,
  others: readonly string[],
): Promise<boolean> {
  if (!(await isMissing(context, name, others))) return false
  if (context.settings.writesTombstone) {
    writeAtomically(tombstone(context), '')
    context.log('info', K3S_ETCD_LOG.removed)
  } else context.log('error', K3S_ETCD_LOG.stopping)
  return true
}

/** True if this server's member was removed from its cluster. */
export const hasTombstone = (context: FakeK3sContext): boolean => existsSync(tombstone(context))

/** Moves a removed member's data to a backup directory. */
export function backUpRemovedMemberData(context: FakeK3sContext): void {
  context.log('info', K3S_ETCD_LOG.rejoins)
  renameSync(etcdFolder(context), `${context.paths.db}/etcd-backup-${Math.floor(Date.now() / 1000)}`)
}

async function removeOnce(context: FakeK3sContext, api: EtcdApi, name: string): Promise<void> {
  const member = (await listMembers(api)).find((one) => one.name === name)
  if (member === undefined) return
  context.log(
    'info',
    `Removing name=${name} id=${member.id} address=${new URL(member.peerUrls[0] ?? '').hostname} from etcd`,
  )
  await api.call('/v3/cluster/member/remove', { ID: member.id })
  context.note({ event: 'member-removed', name })
}

/** Removes a member by name, retrying every second, because etcd refuses shortly after peers have reconnected. */
export async function removeMember(context: FakeK3sContext, api: EtcdApi, name: string): Promise<void> {
  while (!context.stopping.aborted) {
    try {
      return await removeOnce(context, api, name)
    } catch (error) {
      context.log(
        'error',
        `error syncing member ${name}: handler managed-etcd-controller: ${String(error)}, requeuing`,
      )
    }
    await pause(context, 1000)
  }
}
