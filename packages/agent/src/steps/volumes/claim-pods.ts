import { DroverError } from '@drover/protocol'
import { claimNameOf, type ClaimRef, type PodCommand } from '@drover/protocol/volumes'
import type { FullPod } from '../../core/kubernetes/pod-spec.ts'
import { isServing } from '../../core/kubernetes/workload-pods.ts'
import { commandContainerOf } from '../../core/volumes/claim-users.ts'
import { usesClaim } from '../../core/volumes/claims.ts'
import type { HostReader } from '../../host/host.ts'
import { listPods } from '../../host/read/claim-users.ts'

export const listClaimPods = async (host: HostReader, claim: ClaimRef): Promise<readonly FullPod[]> =>
  (await listPods(host, claim.namespace)).filter((pod) => usesClaim(pod, claim))

/** Returns a ready pod of the claim that has the command's container. */
export const findReadyPod = async (
  host: HostReader,
  claim: ClaimRef,
  { container }: PodCommand,
): Promise<FullPod | undefined> =>
  (await listClaimPods(host, claim)).find(
    (pod) => isServing(pod) && commandContainerOf(pod.spec, claim, container) !== undefined,
  )

export const noReadyPod = (claim: ClaimRef, { container }: PodCommand): DroverError =>
  new DroverError(
    'volume.workload',
    `no ready pod ${container === null ? '' : `with the container ${container} `}mounts ${claimNameOf(claim)}`,
  )

/** Where the shell supports it, a command fails if any part of a pipe does. */
const SHELL_OPTIONS = '(set -o pipefail) 2>/dev/null && set -o pipefail; set -e'

type Exec = PodCommand & {
  readonly hasInput: boolean
  /** Shell commands around the user's. `after` runs only if that succeeds. */
  readonly before?: string
  readonly after: string
}

/** Returns kubectl's arguments for a command in a claim's pod. */
export const execArguments = (
  pod: FullPod,
  claim: ClaimRef,
  { command, container, hasInput, before = ':', after }: Exec,
): readonly string[] => [
  'exec',
  ...(hasInput ? ['--stdin'] : []),
  `--namespace=${claim.namespace}`,
  `--container=${commandContainerOf(pod.spec, claim, container)?.name ?? ''}`,
  pod.metadata.name,
  '--',
  'sh',
  '-c',
  `${before}; ${SHELL_OPTIONS}; (eval "$1"); ${after}`,
  'sh',
  command,
]
