import { parseKubeObject } from '../api/kube-object.ts'
import { type ServerAccess, type ClientResponse, sendRequest } from '../agent/client.ts'
import { ExitError } from '../log.ts'
import { pause } from '../context.ts'
import { kernelDefaultErrors, refusedLabels } from './kernel.ts'
import { buildNode, type LocalNode, nodeStatus, nodeMetadataPatch } from './node-object.ts'

const patch = (access: ServerAccess, path: string, value: unknown): Promise<ClientResponse> =>
  sendRequest(access, {
    method: 'PATCH',
    path,
    body: JSON.stringify(value),
    headers: { 'content-type': 'application/merge-patch+json' },
  })

const pathOf = (self: LocalNode): string => `/api/v1/nodes/${self.context.node}`

/** Registers the Node, or merges labels and annotations into the existing one. */
async function register(self: LocalNode, access: ServerAccess): Promise<void> {
  const found = await sendRequest(access, { path: pathOf(self) })
  if (found.status === 404) {
    const answer = await sendRequest(access, {
      method: 'POST',
      path: '/api/v1/nodes',
      body: JSON.stringify(buildNode(self)),
    })
    if (answer.status !== 201) throw new Error(`Unable to register node with API server: ${answer.body}`)
    self.context.note({ event: 'registered', node: self.context.node })
    self.context.log('info', 'Successfully registered node', { logger: 'k3s', node: self.context.node })
    return
  }
  if (found.status !== 200 || parseKubeObject(found.body) === undefined)
    throw new Error(`Unable to read the node: ${found.body}`)
  await patch(access, pathOf(self), nodeMetadataPatch(self))
}

async function renewLease(self: LocalNode, access: ServerAccess): Promise<void> {
  const folder = '/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases'
  const lease = {
    apiVersion: 'coordination.k8s.io/v1',
    kind: 'Lease',
    metadata: { name: self.context.node, namespace: 'kube-node-lease' },
    spec: {
      holderIdentity: self.context.node,
      leaseDurationSeconds: 40,
      renewTime: new Date().toISOString(),
    },
  }
  const answer = await patch(access, `${folder}/${self.context.node}`, { spec: lease.spec })
  if (answer.status === 404)
    await sendRequest(access, { method: 'POST', path: folder, body: JSON.stringify(lease) })
}

async function heartbeat(self: LocalNode, access: ServerAccess): Promise<void> {
  const found = await sendRequest(access, { path: pathOf(self) })
  if (found.status === 200) await renewLease(self, access)
  // A kubelet registers only once per process, so a deleted Node returns only after a restart.
  if (found.status === 404)
    throw new Error(`error getting node "${self.context.node}": nodes "${self.context.node}" not found`)
  if (/"status":"Unknown"/.test(found.body))
    await patch(access, `${pathOf(self)}/status`, nodeStatus(self, true))
}

async function runHeartbeats(self: LocalNode, access: ServerAccess): Promise<void> {
  await pause(self.context, self.context.settings.kubeletMs)
  await retryUntilDone(self, () => patch(access, `${pathOf(self)}/status`, nodeStatus(self, true)))
  while (!self.context.stopping.aborted) {
    await heartbeat(self, access).catch((error: unknown) =>
      self.context.log('error', 'Error updating node status, will retry', {
        error: error instanceof Error ? error.message : String(error),
        logger: 'k3s',
      }),
    )
    await pause(self.context, self.context.settings.heartbeatMs)
  }
}

async function retryUntilDone(self: LocalNode, work: () => Promise<unknown>): Promise<void> {
  while (!self.context.stopping.aborted) {
    try {
      await work()
      return
    } catch (error) {
      self.context.log('error', 'Unable to register node with API server', {
        error: String(error),
        logger: 'k3s',
        node: self.context.node,
      })
      await pause(self.context, self.context.settings.retryMs)
    }
  }
}

/** A forbidden label makes the whole process exit with code 0. */
function checkLabels({ context, options }: LocalNode): void {
  const refused = refusedLabels(options.all('node-label'))
  if (refused.length === 0) return
  const text = `failed to validate kubelet flags: unknown 'kubernetes.io' or 'k8s.io' labels specified with --node-labels: [${refused.join(', ')}]`
  context.log('error', `Shutdown request received: "kubelet exited: ${text}"`)
  throw new ExitError(0)
}

/** Of the kubelet's settings only one is validated, which is enough for a test to make it exit. */
function checkSettings({ context, options }: LocalNode): void {
  const percent = Number(/image-gc-high-threshold=(\d+)/.exec(options.all('kubelet-arg').join(' '))?.[1] ?? 0)
  if (percent <= 100) return
  const text = `failed to validate kubelet configuration, error: invalid configuration: imageGCHighThresholdPercent (--image-gc-high-threshold) ${percent} must be between 0 and 100, inclusive`
  context.log('error', `Shutdown request received: "kubelet exited: ${text}"`)
  throw new ExitError(0)
}

/** A wrong sysctl value makes the process exit with code 1, without a fatal log line. */
function checkKernel({ context, options }: LocalNode): void {
  const faults = kernelDefaultErrors(options)
  if (faults.length === 0) return
  context.log('error', 'Failed to start ContainerManager', {
    error: faults.length === 1 ? faults.join('') : `[${faults.join(', ')}]`,
    logger: 'k3s',
  })
  throw new ExitError(1)
}

/**
 * Starts the kubelet and resolves once the Node is registered. It then becomes Ready and sends heartbeats in
 * the background.
 *
 * @throws ExitError if a label or setting is invalid, or the `protect-kernel-defaults` check fails
 */
export async function startKubelet(self: LocalNode, access: ServerAccess): Promise<void> {
  self.context.log(
    'info',
    'Running kubelet --cloud-provider=external --hostname-override=' + self.context.node,
  )
  self.context.log('info', 'Kubelet version', { kubeletVersion: self.context.version, logger: 'k3s' })
  checkLabels(self)
  checkSettings(self)
  checkKernel(self)
  await retryUntilDone(self, () => register(self, access))
  self.context.log('info', `Annotations and labels have been set successfully on node: ${self.context.node}`)
  self.context.log('info', 'Starting flannel with backend vxlan')
  void runHeartbeats(self, access)
}
