import * as z from 'zod'
import { parseJsonAs } from '../../core/json.ts'
import { formatNameList } from '../../core/kubernetes/drain-blockers.ts'
import { UNINITIALIZED_TAINT } from '../../core/kubernetes/new-node-taints.ts'
import { MetadataSchema } from '../../core/kubernetes/workload.ts'
import { absolutePath } from '../../host/path.ts'
import { isFlannelOff } from '../../host/read/flannel.ts'
import { readLargestPod } from '../../host/read/memory.ts'
import { type CheckResult, failed, type K3sCheck, type K3sContext, PASSED } from '../check.ts'
import { ApiUnavailableError } from '../../host/kube.ts'
import { API_CREDENTIALS } from '../kube-api.ts'
import type { KubeNode } from '../kube-objects.ts'

const PRESSURES = ['DiskPressure', 'MemoryPressure', 'PIDPressure']

/** What a kubelet says when containerd doesn't answer it. */
const RUNTIME_DOWN = /container runtime is down|PLEG is not healthy: pleg was last seen/

/** A kubelet that has just started needs this long to register and become Ready. */
const STARTUP_MS = 20_000

const CONTAINERD_SOCKET = absolutePath('/run/k3s/containerd/containerd.sock')

/** k3s's own containerd creates this folder when it starts. */
const CONTAINERD_TASKS = absolutePath('/run/k3s/containerd/io.containerd.runtime.v2.task')

/** Pings containerd directly, because the kubelet takes over two minutes to report that containerd hangs. */
const isContainerdDown = async ({ host, probes, settings }: K3sContext): Promise<boolean> =>
  settings['container-runtime-endpoint'] === undefined &&
  settings['docker']?.[0] !== 'true' &&
  (await host.files.has(CONTAINERD_TASKS)) &&
  !(await probes.pingGrpc(CONTAINERD_SOCKET))

/** Returns this host's Node, or null if there is none. */
export const readOwnNode = async ({ api, nodeName }: K3sContext): Promise<KubeNode | null> => {
  if (nodeName === null) throw new ApiUnavailableError('the kubelet has no client certificate')
  return api.getNode(nodeName)
}

export const isNodeReady = ({ status }: KubeNode): boolean =>
  status.conditions.some((one) => one.type === 'Ready' && one.status === 'True')

const judgeReadyNode = ({ spec }: KubeNode): CheckResult =>
  spec.taints.some(({ key }) => key === UNINITIALIZED_TAINT)
    ? failed('NodeUninitialized', {
        evidence: `it has the taint ${UNINITIALIZED_TAINT}`,
        graceMs: STARTUP_MS,
      })
    : PASSED

/** An evicted pod stays listed until someone deletes it, while the pressure lasts five minutes. */
const RECENT_EVICTION_MS = 600_000

const isRecent = ({ lastTransitionTime }: { readonly lastTransitionTime: string }): boolean =>
  Date.now() - Date.parse(lastTransitionTime) < RECENT_EVICTION_MS

const FailedPodsSchema = z.lazy(() =>
  z.object({
    items: z.array(
      z.object({
        metadata: MetadataSchema,
        status: z.object({
          message: z.string().default(''),
          conditions: z.array(z.object({ lastTransitionTime: z.string() })).default([]),
        }),
      }),
    ),
  }),
)

/**
 * The pod that used the most is gone once it is evicted. The request uses the kubelet's certificate, because
 * a k3s agent has no admin certificate.
 */
const describeMemoryUsers = async ({ host, api, nodeName }: K3sContext): Promise<string | undefined> => {
  const path = `/api/v1/pods?limit=50&fieldSelector=status.phase%3DFailed,spec.nodeName%3D${nodeName ?? ''}`
  const response = await api.send(path, API_CREDENTIALS.kubelet)
  const evicted =
    parseJsonAs(FailedPodsSchema, response?.body ?? '')
      ?.items.filter(
        ({ status }) =>
          status.message.includes('low on resource: memory') && status.conditions.some(isRecent),
      )
      .map(({ metadata }) => `${metadata.namespace}/${metadata.name}`) ?? []
  if (evicted.length > 0) return `it has evicted ${formatNameList(evicted)}`
  const largest = await readLargestPod(host, 'now')
  return largest && `the largest pod is ${largest}`
}

const judgePressure = async (
  context: K3sContext,
  { type, message }: KubeNode['status']['conditions'][number],
): Promise<CheckResult> =>
  failed(type, {
    evidence: (type === 'MemoryPressure' ? await describeMemoryUsers(context) : undefined) ?? message,
  })

const judgeNode = async (context: K3sContext, node: KubeNode): Promise<CheckResult> => {
  const { conditions } = node.status
  const pressure = conditions.find(({ type, status }) => PRESSURES.includes(type) && status === 'True')
  if (pressure !== undefined) return judgePressure(context, pressure)
  if (isNodeReady(node)) return judgeReadyNode(node)
  const evidence = conditions.find(({ type }) => type === 'Ready')?.message ?? 'it has no Ready condition'
  if (evidence.includes('NetworkPluginNotReady'))
    return failed((await isFlannelOff(context.host)) ? 'CNIMissing' : 'NetworkPluginNotReady', {
      evidence,
      graceMs: STARTUP_MS,
    })
  return RUNTIME_DOWN.test(evidence)
    ? failed('ContainerRuntimeDown', { evidence })
    : failed('NodeNotReady', { evidence, graceMs: STARTUP_MS })
}

/** Checks that the kubelet and containerd answer, and that its Node exists, is Ready and is under no pressure. */
export const checkNode: K3sCheck = async (context) => {
  if (await isContainerdDown(context))
    return failed('ContainerRuntimeDown', {
      evidence: `no response at ${CONTAINERD_SOCKET}`,
      graceMs: STARTUP_MS,
    })
  const isHealthzMoved = context.settings['kubelet-arg']?.some((arg) => arg.startsWith('healthz-')) === true
  if (!isHealthzMoved && !(await context.host.kube.isKubeletHealthy()))
    return failed('KubeletNotResponding', {
      evidence: "http://127.0.0.1:10248/healthz doesn't answer ok",
      graceMs: STARTUP_MS,
    })
  const node = await readOwnNode(context)
  return node === null ? failed('NodeMissing', { graceMs: STARTUP_MS }) : judgeNode(context, node)
}
