import { createMessage, DroverError, type Message } from '@drover/protocol'
import { type KeyRotation, MAX_KEY_ROTATIONS } from '@drover/protocol/agent-update'
import { followKeyRotations, isReleaseKey } from '@drover/protocol/node'
import { commit } from '../../fleet/commit.ts'
import type { ChangeDeps } from '../../fleet/context.ts'
import { newestKeyOf } from './host-states.ts'
import { RECORD_NAMES } from '../../fleet/revocations.ts'
import { readSettingOrDefault } from '../../store/settings.ts'
import type { SettingValue } from '../../store/setting-table.ts'

export const changeAgentUpdates = (
  context: ChangeDeps,
  change: (before: SettingValue<'agent-updates'>) => Partial<SettingValue<'agent-updates'>>,
  event?: Message,
): Promise<void> =>
  context.withLock(async () => {
    const before = await readSettingOrDefault(context.db, 'agent-updates')
    await commit(context, {
      settings: [{ key: 'agent-updates', value: { ...before, ...change(before) } }],
      events: event === undefined ? [] : [{ at: context.now(), said: event }],
    })
  })

/** Keeps the rotations of unrelated keys, because hosts that are offline may still need them. */
const mergeRotations = (stored: readonly KeyRotation[], added: readonly KeyRotation[]): KeyRotation[] => {
  const fresh = added.filter(({ from, to }) => !stored.some((one) => one.from === from && one.to === to))
  const fork = fresh.find(({ from }) => stored.some((one) => one.from === from))
  if (fork !== undefined)
    throw new DroverError(
      'resource.conflict',
      `the release key ${fork.from} has already been rotated to another key: use that key's file`,
    )
  return [...stored, ...fresh].slice(-MAX_KEY_ROTATIONS)
}

/**
 * Sets the release key that join commands pin. This doesn't make enrolled hosts trust the key, because they
 * verify the key rotations themselves.
 */
export const setReleaseKey = async (
  context: ChangeDeps,
  { key, rotations }: { readonly key: string; readonly rotations: readonly KeyRotation[] },
  by: string,
): Promise<void> => {
  if (!isReleaseKey(key))
    throw new DroverError('request.invalid', `${key} isn't a release key: check it for typos`)
  if (!rotations.every((rotation) => followKeyRotations(rotation.from, [rotation]) === rotation.to))
    throw new DroverError('update.signature', "a rotation isn't signed by the key that it replaces")
  const change = (before: SettingValue<'agent-updates'>) => {
    const merged = mergeRotations(before.rotations, rotations)
    const wasRotated = context.removals.removedUpTo(RECORD_NAMES.releaseKey(key)) > 0
    if (newestKeyOf(key, merged) === key && !wasRotated) return { key, rotations: merged }
    throw new DroverError(
      'resource.conflict',
      `the release key ${key} has been rotated: use its successor's file`,
    )
  }
  await changeAgentUpdates(context, change, createMessage('agent-update.key', { who: by, key }))
  for (const { from } of rotations) context.removals.addRecord(RECORD_NAMES.releaseKey(from))
}
