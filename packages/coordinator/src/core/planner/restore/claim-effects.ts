// Turns what a server reports about a claim's users into the findings of a restore's or a move's plan.
import { createMessage, type Finding } from '@drover/protocol'
import type { ClaimUse, HostTie } from '@drover/protocol/inspections'
import { finding } from '../finding.ts'

/** `missingPaths` are the hostPaths that the new host lacks, as far as it has said. */
type Target = { readonly host: string; readonly missingPaths: ReadonlySet<string> }

const TIE_MESSAGES = {
  'host-path': 'finding.volume-host-path',
  'host-port': 'finding.volume-host-port',
  image: 'finding.volume-image',
  'node-name': 'finding.volume-node-name',
  'node-selector': 'finding.volume-node-selector',
} as const

const findingOf = (tie: HostTie, { host, missingPaths }: Target): readonly Finding[] => {
  const { user, kind, value, isRequired, holdsData } = tie
  const args = { user, value, host }
  const level = isRequired ? 'fatal' : 'asks'
  if (kind !== 'host-path')
    return [finding(kind === 'host-port' ? 'note' : level, createMessage(TIE_MESSAGES[kind], args))]
  if (missingPaths.has(value))
    return [finding(level, createMessage('finding.volume-host-path-missing', args))]
  return holdsData ? [finding('asks', createMessage(TIE_MESSAGES[kind], args))] : []
}

/** `fatal` means that a workload which runs now couldn't start on the new host. */
export const findHostTies = ({ ties }: ClaimUse, target: Target): readonly Finding[] =>
  ties.flatMap((tie) => findingOf(tie, target))

/** A claim's `volumeName` can't be changed, so a manifest with the old one no longer applies. */
export const findNamedVolume = (claim: string, manager: string | null, volume: string): readonly Finding[] =>
  manager === null
    ? []
    : [finding('asks', createMessage('finding.volume-name-in-manifest', { claim, manager, volume }))]

export const findGitOpsTools = ({ users }: ClaimUse): readonly Finding[] =>
  users.flatMap(({ name: user, gitOpsTool: tool }) =>
    tool === null ? [] : [finding('note', createMessage('finding.volume-move-gitops', { user, tool }))],
  )

export const describeOwnerPod = ({ ownerPod }: Pick<ClaimUse, 'ownerPod'>): string | null =>
  ownerPod === null ? null : `it belongs to the pod ${ownerPod}, and is deleted with it`

/** Returns why the steps of a move would fail on a claim, or null. */
export const whyUnmovable = (use: ClaimUse): string | null =>
  describeOwnerPod(use) ??
  (use.stopObstacle &&
    `${use.stopObstacle}. Stop it yourself, as with replicas: 0 in its owner, and run the command again`)
