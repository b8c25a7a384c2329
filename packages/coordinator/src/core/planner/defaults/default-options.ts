// Chooses the k3s options that a spec's network needs. All servers must agree on them, so only a new cluster gets them.
import { type ClusterSpec, createMessage, isInAny } from '@drover/protocol'
import { cidrsIn, k3sOptionsFor, podNetworkOf } from '@drover/protocol/spec'
import { finding } from '../finding.ts'
import { type Choices, type DefaultsInput, isNewCluster } from './defaults-input.ts'

const hasFlannel = (spec: ClusterSpec): boolean => podNetworkOf(spec).backend !== 'none'

const hasPrivateIpv6Pods = ({ network }: ClusterSpec): boolean =>
  cidrsIn(network.pods).some((cidr) => isInAny(['fc00::/7'], cidr.replace(/\/.*/, '')))

const OPTIONS = [
  {
    name: 'disable-network-policy',
    reason: 'default.network-policy',
    isNeeded: (spec: ClusterSpec) => !hasFlannel(spec),
  },
  {
    name: 'flannel-ipv6-masq',
    reason: 'default.ipv6-masq',
    isNeeded: (spec: ClusterSpec) => hasFlannel(spec) && hasPrivateIpv6Pods(spec),
  },
] as const

export const chooseOptions = (input: DefaultsInput): Choices => {
  const { spec, approved } = input
  const isNew = isNewCluster(input)
  const omitted = OPTIONS.filter(
    ({ name, isNeeded }) => isNeeded(spec) && k3sOptionsFor(spec, 'server')[name] === undefined,
  )
  const chosen = omitted.filter(({ name }) => isNew || approved?.options[name] === true)
  const keepsController = omitted.some(
    (one) => one.name === 'disable-network-policy' && !chosen.includes(one),
  )
  return {
    values: chosen.map(({ name }) => ({ path: ['options', name], value: true })),
    findings: [
      ...(isNew ? chosen.map(({ reason }) => finding('note', createMessage(reason))) : []),
      ...(keepsController ? [finding('asks', createMessage('finding.cni-network-policy'))] : []),
    ],
  }
}
