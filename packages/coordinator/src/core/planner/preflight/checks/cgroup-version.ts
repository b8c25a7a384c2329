import { type ClusterSpec, compareK3sVersions, K3S_LAYOUT } from '@drover/protocol'
import { k3sOptionsFor } from '@drover/protocol/spec'
import { CGROUP_V1_ARG, kubeletArgOf, mentionsCgroupV1Consent } from '@drover/protocol/systems'
import type { HostCheck, HostCheckInput } from './check.ts'

/** True for a release whose kubelet exits on cgroup v1 by default. */
export const refusesCgroupV1 = (version: string): boolean => compareK3sVersions(version, 'v1.35.0+k3s0') >= 0

const kubeletArgsOf = ({ spec, role, host }: HostCheckInput): readonly string[] =>
  [k3sOptionsFor(spec, role, host.name)['kubelet-arg'] ?? []].flat().map(String)

const isAllowedBySpecFile = ({ files = [] }: ClusterSpec): boolean =>
  files.some(({ content }) => mentionsCgroupV1Consent(content))

/**
 * True for a config file that k3s reads before Drover's drop-in. A `kubelet-arg` in the drop-in replaces the
 * value in such a file.
 */
const isEarlierConfig = (path: string): boolean =>
  path === K3S_LAYOUT.configFile || (path.startsWith(`${K3S_LAYOUT.dropIns}/`) && path < K3S_LAYOUT.dropIn)

const isCgroupV1Allowed = (target: HostCheckInput): boolean => {
  const args = kubeletArgsOf(target)
  const value = kubeletArgOf(args, 'fail-cgroupv1')
  if (value !== undefined) return /^(?:false|f|0)$/i.test(value)
  const file = target.measured.traits?.cgroupV1AllowedBy
  return (
    isAllowedBySpecFile(target.spec) || (file !== undefined && !(args.length > 0 && isEarlierConfig(file)))
  )
}

/** Returns the spec's `kubelet-arg` that applies to the host, with the argument added, as YAML. */
const settingToAdd = (target: HostCheckInput): string => {
  const { spec, role, host } = target
  const kept = kubeletArgsOf(target).filter((arg) => !arg.includes('fail-cgroupv1'))
  const list = `{ kubelet-arg: [${[...kept.map((arg) => JSON.stringify(arg)), CGROUP_V1_ARG].join(', ')}] }`
  if (spec.nodes?.[host.name]?.options?.['kubelet-arg'] !== undefined)
    return `nodes: { ${host.name}: { options: ${list} } }`
  const section = role === 'server' ? 'serverOptions' : 'agentOptions'
  return `${spec[section]['kubelet-arg'] === undefined ? 'options' : section}: ${list}`
}

export const checkCgroupVersion: HostCheck = (target) => {
  const { measured, spec } = target
  if (measured.cgroup === 'v2' || !refusesCgroupV1(spec.k3s.version) || isCgroupV1Allowed(target)) return []
  return [['fatal', { setting: settingToAdd(target) }]]
}
