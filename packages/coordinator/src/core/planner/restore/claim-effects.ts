// Turns what a server reports about a claim's users into the findings of a restore's or a move's plan.
import { createMessage, type Finding } from '@drover/protocol'
import type { ClaimUse, HostTie } from '@drover/protocol/inspections'
import { finding } from '../finding.ts'

/** `missingPaths` are the hostPaths that the new host lacks, as far as it has said. */
export type Target = { readonly host: string; readonly missingPaths: ReadonlySet<string> }

type Effect = { readonly level: Finding['level']; readonly problem: string; readonly remedy: string }

const effectOfHostPath = (
  { value: path, isRequired, holdsData }: HostTie,
  { host, missingPaths }: Target,
): Effect | null => {
  const mounts = `mounts the hostPath ${path}`
  if (missingPaths.has(path))
    return {
      level: isRequired ? 'fatal' : 'asks',
      problem: `${mounts}, which ${host} doesn't have, and which isn't part of its claim`,
      remedy: `copy or attach it to ${host} first, or choose another host with --onto`,
    }
  return holdsData
    ? {
        level: 'asks',
        problem: `${mounts}, whose files aren't part of its claim, and don't come along`,
        remedy: `check that ${host} has the same files there`,
      }
    : null
}

const effectOf = (tie: HostTie, target: Target): Effect | null => {
  const { host } = target
  const { kind, value, isRequired } = tie
  if (kind === 'host-path') return effectOfHostPath(tie, target)
  return (
    {
      'node-name': {
        level: isRequired ? 'fatal' : 'asks',
        problem: `has nodeName: ${value}, so it can't run on ${host}`,
        remedy: 'remove that field, because its volume places the pod anyway',
      },
      'node-selector': {
        level: 'asks',
        problem: `has a node selector or affinity that rules out ${host}, so its next pod won't start`,
        remedy: 'change that, or choose another host with --onto',
      },
      image: {
        level: 'asks',
        problem: `never pulls its image ${value}, which ${host} doesn't seem to have`,
        remedy: `import the image on ${host} first`,
      },
      'host-port': {
        level: 'note',
        problem: `listens on its host's ports, so it will answer at the address of ${host}`,
        remedy: 'change the clients that use the old address',
      },
    } as const
  )[kind]
}

/** `fatal` means that a workload which runs now couldn't start on the new host. */
export const findHostTies = ({ ties }: ClaimUse, target: Target): readonly Finding[] =>
  ties.flatMap((tie) => {
    const effect = effectOf(tie, target)
    if (effect === null) return []
    const { level, ...args } = effect
    return [finding(level, createMessage('finding.volume-host-tie', { user: tie.user, ...args }))]
  })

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
