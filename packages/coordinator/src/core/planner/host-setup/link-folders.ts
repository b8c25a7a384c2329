import { type Action, createMessage, type Finding, K3S_LAYOUT, type PlannerInput } from '@drover/protocol'
import { type K3sFolders, k3sFoldersOf, KUBELET_FOLDER } from '@drover/protocol/systems'
import { makeAction } from '../actions/action.ts'
import { existingK3sOn, isToBeAdopted } from '../cluster-state/adoption-state.ts'
import { isDropInChanged } from '../cluster-state/host-state.ts'
import type { Member } from '../cluster-state/members.ts'
import { desiredFolders, hasDesiredFolders } from '../desired-state/host-status.ts'
import { finding } from '../finding.ts'

/**
 * Returns the action that prepares the host's folders, or null. It must run before any step that writes to
 * those folders.
 */
export const linkFoldersAction = (input: PlannerInput, member: Member): Action | null => {
  if (hasDesiredFolders(input, member)) return null
  const params = {
    ...desiredFolders(input, member),
    ...(isToBeAdopted(input, member) ? { adopts: true as const } : {}),
  }
  return makeAction(['folders.link', member.id], params, createMessage('why.folders', { host: member.name }))
}

const foldersInDropIn = (text: string): K3sFolders =>
  k3sFoldersOf({
    'data-dir': /^data-dir: "(.*)"$/m.exec(text)?.[1],
    'kubelet-arg': [...(/^kubelet-arg:.*(?:\n {2}- .*)*/m.exec(text)?.[0] ?? '').matchAll(/"(.*)"/g)].map(
      ([, arg]) => arg,
    ),
  })

/** Returns the folders that a host's k3s has its data in, or null if it has never run. */
const foldersInUse = (input: PlannerInput, member: Member): K3sFolders | null => {
  const { config, k3s, folders } = member.own
  const existing = isToBeAdopted(input, member) ? existingK3sOn(member) : undefined
  if (existing !== undefined) return k3sFoldersOf(existing.flags)
  if (k3s === null || (!k3s.wasActive && k3s.state === 'stopped')) return null
  // Without the drop-in, the links show which folders are in use. Missing links are created again.
  return config === null || isDropInChanged(member)
    ? folders
    : { ...foldersInDropIn(config.text), ...folders }
}

const SETTINGS = [
  { key: 'data', setting: 'data-dir', standard: K3S_LAYOUT.data },
  { key: 'kubelet', setting: "the kubelet's root-dir", standard: KUBELET_FOLDER },
] as const

/** Refuses a change of k3s's folders on a host where k3s has already run. */
export const checkFolderChange = (input: PlannerInput, member: Member): readonly Finding[] => {
  const used = foldersInUse(input, member)
  if (used === null) return []
  const desired = desiredFolders(input, member)
  // An adoption by an older release may have written a later drop-in that overrides the kubelet's arguments.
  const isOverridden =
    member.own.config?.overridden['kubelet-arg'] !== undefined && used.kubelet === undefined
  return SETTINGS.filter(({ key }) => used[key] !== desired[key] && !(key === 'kubelet' && isOverridden)).map(
    ({ key, setting, standard }) => {
      const args = {
        host: member.name,
        setting,
        was: used[key] ?? standard,
        wanted: desired[key] ?? standard,
      }
      return finding('fatal', createMessage('finding.folder-moved', args), [member.id])
    },
  )
}
