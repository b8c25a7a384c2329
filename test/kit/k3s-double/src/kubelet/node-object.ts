import { createHash } from 'node:crypto'
import { cpus, release, totalmem } from 'node:os'
import { isJsonObject, type Json, type KubeObject, objectAt, objectListAt } from '../api/kube-object.ts'
import type { K3sOptions } from '../config/options.ts'
import { readText } from '../files.ts'
import type { FakeK3sContext } from '../context.ts'

/** The data from which the kubelet builds its Node object. */
export type LocalNode = {
  readonly context: FakeK3sContext
  readonly options: K3sOptions
  readonly ip: string
  /** Whether the node is a server with an etcd member. */
  readonly isMember?: boolean
}

const now = (): string => `${new Date().toISOString().slice(0, 19)}Z`
const arch = process.arch === 'arm64' ? 'arm64' : 'amd64'

/** Parses `key=value` pairs into a record. */
export const parseLabels = (pairs: readonly string[]): Record<string, string> =>
  Object.fromEntries(
    pairs
      .filter((pair) => pair !== '')
      .map((pair) => [pair.split('=')[0] ?? '', pair.split('=').slice(1).join('=')]),
  )

/** Parses `key=value:Effect` or `key:Effect` strings into taints. */
export const parseTaints = (given: readonly string[]): Json[] =>
  given.map((text) => {
    const [left = '', effect = ''] = text.split(':')
    const [key = '', value] = left.split('=')
    return { key, effect, ...(value === undefined || value === '' ? {} : { value }) }
  })

const condition = (
  type: string,
  status: string,
  words: readonly [reason: string, message: string],
): Json => ({
  type,
  status,
  reason: words[0],
  message: words[1],
})

const VOTER = condition('EtcdIsVoter', 'True', [
  'MemberNotLearner',
  'Node is a voting member of the etcd cluster',
])

/** Builds the four Node conditions that the kubelet reports. */
export function kubeletConditions(ready: boolean): Json[] {
  return [
    condition('MemoryPressure', 'False', [
      'KubeletHasSufficientMemory',
      'kubelet has sufficient memory available',
    ]),
    condition('DiskPressure', 'False', ['KubeletHasNoDiskPressure', 'kubelet has no disk pressure']),
    condition('PIDPressure', 'False', ['KubeletHasSufficientPID', 'kubelet has sufficient PID available']),
    ready
      ? condition('Ready', 'True', ['KubeletReady', 'kubelet is posting ready status'])
      : condition('Ready', 'False', [
          'KubeletNotReady',
          'container runtime network not ready: NetworkReady=false',
        ]),
  ]
}

function nodeInfo(context: FakeK3sContext): Json {
  const machine = (readText('/etc/machine-id') ?? '').trim()
  return {
    architecture: arch,
    bootID: (readText('/proc/sys/kernel/random/boot_id') ?? '').trim(),
    containerRuntimeVersion: 'containerd://2.3.2-k3s2',
    kernelVersion: release(),
    kubeProxyVersion: '',
    kubeletVersion: context.version,
    machineID: machine,
    operatingSystem: 'linux',
    osImage: /^PRETTY_NAME="(.*)"$/m.exec(readText('/etc/os-release') ?? '')?.[1] ?? 'Linux',
    systemUUID: machine,
  }
}

function resources(): Json {
  return {
    cpu: String(cpus().length),
    'ephemeral-storage': '264212084Ki',
    'hugepages-1Gi': '0',
    'hugepages-2Mi': '0',
    memory: `${Math.floor(totalmem() / 1024)}Ki`,
    pods: '110',
  }
}

function annotations(self: LocalNode): Json {
  const nodeArgs = JSON.stringify(self.options.shown)
  return {
    'alpha.kubernetes.io/provided-node-ip': self.ip,
    'k3s.io/hostname': self.context.node,
    'k3s.io/internal-ip': self.ip,
    'k3s.io/node-args': nodeArgs,
    'k3s.io/node-config-hash': `${createHash('sha256').update(nodeArgs).digest('hex').toUpperCase().slice(0, 52)}====`,
    'k3s.io/node-env': '{}',
    'volumes.kubernetes.io/controller-managed-attach-detach': 'true',
  }
}

/** Returns the labels that every Node gets, plus those from the `node-label` option. */
export const buildNodeLabels = (self: LocalNode): Json => ({
  'beta.kubernetes.io/arch': arch,
  'beta.kubernetes.io/instance-type': 'k3s',
  'beta.kubernetes.io/os': 'linux',
  'kubernetes.io/arch': arch,
  'kubernetes.io/hostname': self.context.node,
  'kubernetes.io/os': 'linux',
  'node.kubernetes.io/instance-type': 'k3s',
  ...parseLabels(self.options.all('node-label')),
})

const status = (self: LocalNode, ready: boolean): Json => ({
  addresses: [
    { address: self.ip, type: 'InternalIP' },
    ...self.options.all('node-external-ip').map((address) => ({ address, type: 'ExternalIP' })),
    { address: self.context.node, type: 'Hostname' },
  ],
  allocatable: resources(),
  capacity: resources(),
  conditions: [...(self.isMember === true ? [VOTER] : []), ...kubeletConditions(ready)].map((one) => ({
    ...one,
    lastHeartbeatTime: now(),
    lastTransitionTime: now(),
  })),
  daemonEndpoints: { kubeletEndpoint: { Port: 10250 } },
  images: [],
  nodeInfo: nodeInfo(self.context),
})

/**
 * Builds the Node for a first registration, with the configured labels and taints, plus two taints that are
 * removed shortly after it is Ready.
 */
export function buildNode(self: LocalNode): KubeObject {
  const initialTaints = [
    { effect: 'NoSchedule', key: 'node.cloudprovider.kubernetes.io/uninitialized', value: 'true' },
    { effect: 'NoSchedule', key: 'node.kubernetes.io/not-ready' },
  ]
  return {
    apiVersion: 'v1',
    kind: 'Node',
    metadata: {
      name: self.context.node,
      annotations: annotations(self),
      labels: buildNodeLabels(self),
      finalizers: ['wrangler.cattle.io/node'],
    },
    spec: {
      providerID: `k3s://${self.context.node}`,
      taints: [...parseTaints(self.options.all('node-taint')), ...initialTaints],
    },
    status: status(self, false),
  }
}

/**
 * The patch that a restarted kubelet applies to its Node. Labels and annotations are merged, taints are
 * untouched, and the status is posted separately.
 */
export const nodeMetadataPatch = (self: LocalNode): Json => ({
  metadata: { annotations: annotations(self), labels: buildNodeLabels(self) },
})

/** The status a kubelet posts. */
export const nodeStatus = (self: LocalNode, ready: boolean): Json => ({ status: status(self, ready) })

/** Whether a Node's Ready condition is True. */
export const isNodeReady = (node: KubeObject): boolean =>
  objectListAt(node, 'status', 'conditions').some(
    (one) => isJsonObject(one) && one['type'] === 'Ready' && one['status'] === 'True',
  )

export const nodeNameOf = (node: KubeObject): string => String(objectAt(node, 'metadata')['name'])
