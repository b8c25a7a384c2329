import { DroverError } from '@drover/protocol'
import { claimNameOf, type ClaimRef, type PodCommand } from '@drover/protocol/volumes'
import { isServing } from '../../core/kubernetes/workload-pods.ts'
import { type ClaimPod, ClaimPodSchema, containerFor, usesClaim } from '../../core/volumes/claims.ts'
import type { HostReader } from '../../host/host.ts'
import { createClusterApi } from '../../host/read/addons/cluster-api.ts'

export const listClaimPods = async (host: HostReader, claim: ClaimRef): Promise<readonly ClaimPod[]> =>
  (await createClusterApi(host).list(`/api/v1/namespaces/${claim.namespace}/pods`, ClaimPodSchema)).filter(
    (pod) => usesClaim(pod, claim),
  )

export const findReadyPod = async (host: HostReader, claim: ClaimRef): Promise<ClaimPod | undefined> =>
  (await listClaimPods(host, claim)).find((pod) => isServing(pod) && containerFor(pod, claim) !== undefined)

export const noReadyPod = (claim: ClaimRef): DroverError =>
  new DroverError('volume.workload', `no ready pod mounts ${claimNameOf(claim)}`)

/** Where the shell supports it, a command fails if any part of a pipe does. */
const SHELL_OPTIONS = '(set -o pipefail) 2>/dev/null && set -o pipefail; set -e'

/** Returns kubectl's arguments for a command in a claim's pod. `after` runs only if the command succeeds. */
export const execArguments = (
  pod: ClaimPod,
  claim: ClaimRef,
  { command, container, after }: PodCommand & { readonly after?: string },
): readonly string[] => [
  'exec',
  ...(after === undefined ? ['--stdin'] : []),
  `--namespace=${claim.namespace}`,
  `--container=${container ?? containerFor(pod, claim) ?? ''}`,
  pod.metadata.name,
  '--',
  'sh',
  '-c',
  `${SHELL_OPTIONS}; (eval "$1"); ${after ?? ''}`,
  'sh',
  command,
]
