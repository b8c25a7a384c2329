import type { Message } from '../../message.ts'
import { createMessage } from '../../messages/format-message.ts'
import { autoPatchDelayMs, wantsAutoPatch } from '../../resources/auto-patch.ts'
import type { ClusterSpec } from '../../resources/cluster-spec.ts'
import type { SpecIssue } from '../errors/spec-error.ts'

const conflictsOf = ({ k3s, upgrade }: ClusterSpec): readonly string[] => [
  ...(upgrade?.window === undefined
    ? ['needs a window to run in: add upgrade.window, such as Sat 02:00-05:00']
    : []),
  ...(k3s.origin === 'file'
    ? ["can't put releases into the hosts' import folders: remove it, or set k3s.origin to release or cache"]
    : []),
  ...(['sha256', 'images'] as const)
    .filter((field) => k3s[field] !== undefined)
    .map(
      (field) => `can't be combined with k3s.${field}, which belongs to one release: remove one of the two`,
    ),
]

/** Rejects `upgrade.autoPatch` in a spec under which no patch release could ever be installed. */
export const checkAutoPatch = (spec: ClusterSpec): readonly SpecIssue[] =>
  wantsAutoPatch(spec) ? conflictsOf(spec).map((reason) => ({ path: ['upgrade', 'autoPatch'], reason })) : []

/** Patch releases appear about monthly and each restarts the delay, so a longer delay might never end. */
const MAX_USEFUL_DELAY_MS = 21 * 86_400_000

export const autoPatchWarningsOf = (spec: ClusterSpec): readonly Message[] =>
  (autoPatchDelayMs(spec) ?? 0) > MAX_USEFUL_DELAY_MS ? [createMessage('spec.patch-delay')] : []
