import { waitForCredentials } from '../agent/credentials.ts'
import { objectAt } from '../api/kube-object.ts'
import type { K3sOptions } from '../config/options.ts'
import { readText } from '../files.ts'
import { checkFlannelInterface } from '../kubelet/addresses.ts'
import { importImages } from '../kubelet/images.ts'
import { startKubelet } from '../kubelet/kubelet.ts'
import { openNodePorts, openDummyPorts } from '../kubelet/ports.ts'
import { hasStaticPod, prepareNode, startPod } from '../kubelet/side-effects.ts'
import { pause } from '../context.ts'
import { apiTarget, type ServerState } from './state.ts'
import { PACKAGED_ADD_ONS } from './supervisor.ts'

/** Gets the kubelet credentials of this server's own node from the local k3s supervisor API. */
export async function joinOwnCluster(state: ServerState): Promise<void> {
  const { context } = state
  const access = {
    url: 'https://127.0.0.1:6443',
    ca: state.pki.server.certificate,
    basic: `node:${state.secrets.agent}`,
  }
  context.log('info', `Password verified locally for node ${context.node}`)
  await waitForCredentials({ context, access, ip: state.nodeIp }, context.settings.configRetryMs)
  checkFlannelInterface(state.options)
  importImages(context)
}

const hasEnabledAddOns = (options: K3sOptions): boolean =>
  PACKAGED_ADD_ONS.some((name) => !options.all('disable').includes(name))

/** Registers the server's own Node, and adds its role labels shortly after it is Ready. */
export async function runOwnNode(state: ServerState): Promise<void> {
  const { context, options } = state
  const read = (name: string): string => readText(`${context.paths.agent}/${name}`) ?? ''
  const certificate = { cert: read('client-kubelet.crt'), key: read('client-kubelet.key') }
  const access = { url: 'https://127.0.0.1:6443', ca: state.pki.server.certificate, certificate }
  await startKubelet({ context, options, ip: state.nodeIp, isMember: state.etcd !== undefined }, access)
  prepareNode(context, '10.42.0.0/24')
  if (hasEnabledAddOns(options) || hasStaticPod(context)) startPod(context)
  await openNodePorts(state.nodeIp)
  await pause(context, context.settings.kubeletMs + context.settings.settleMs)
  await applyRoleLabels(state)
  await pause(context, context.settings.settleMs)
  await openDummyPorts(10258, 10259)
}

async function applyRoleLabels(state: ServerState): Promise<void> {
  const { etcd } = state
  const roles = {
    'node-role.kubernetes.io/control-plane': 'true',
    ...(etcd === undefined ? {} : { 'node-role.kubernetes.io/etcd': 'true' }),
  }
  const notes =
    etcd === undefined
      ? {}
      : { 'etcd.k3s.cattle.io/node-address': state.nodeIp, 'etcd.k3s.cattle.io/node-name': etcd.self.name }
  await state.objects.change(apiTarget('nodes', state.context.node), (node) => {
    if (node === undefined) return undefined
    const labels = { ...objectAt(node, 'metadata', 'labels'), ...roles }
    const annotations = { ...objectAt(node, 'metadata', 'annotations'), ...notes }
    return { ...node, metadata: { ...node.metadata, labels, annotations } }
  })
  state.context.log(
    'info',
    `Labels and annotations have been set successfully on node: ${state.context.node}`,
  )
}
