import { absolutePath } from '../../host/path.ts'
import { isFlannelOff } from '../../host/read/flannel.ts'
import { type CheckResult, failed, type K3sCheck, type K3sContext, PASSED } from '../check.ts'
import { ApiUnavailableError } from '../../host/kube.ts'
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

/** The kubelet registers with this taint, and k3s's own cloud controller removes it within seconds. */
const UNINITIALIZED_TAINT = 'node.cloudprovider.kubernetes.io/uninitialized'

const judgeReadyNode = ({ spec }: KubeNode): CheckResult =>
  spec.taints.some(({ key }) => key === UNINITIALIZED_TAINT)
    ? failed('NodeUninitialized', {
        evidence: `it has the taint ${UNINITIALIZED_TAINT}`,
        graceMs: STARTUP_MS,
      })
    : PASSED

const judgeNode = async ({ host }: K3sContext, node: KubeNode): Promise<CheckResult> => {
  const { conditions } = node.status
  const pressure = conditions.find(({ type, status }) => PRESSURES.includes(type) && status === 'True')
  if (pressure !== undefined) return failed(pressure.type, { evidence: pressure.message })
  if (isNodeReady(node)) return judgeReadyNode(node)
  const evidence = conditions.find(({ type }) => type === 'Ready')?.message ?? 'it has no Ready condition'
  if (evidence.includes('NetworkPluginNotReady'))
    return failed((await isFlannelOff(host)) ? 'CNIMissing' : 'NetworkPluginNotReady', {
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
