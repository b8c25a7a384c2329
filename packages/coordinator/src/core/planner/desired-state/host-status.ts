import {
  differingSysctls,
  type K3sArtifactHashes,
  type K3sConfig,
  KUBELET_SYSCTLS,
  type PlannerInput,
  renderK3sConfig,
  type SysctlValues,
} from '@drover/protocol'
import { ipFamiliesOf, k3sOptionsFor } from '@drover/protocol/spec'
import { changedFilePaths } from '@drover/protocol/files'
import { type K3sFolders, k3sFoldersOf } from '@drover/protocol/systems'
import { hasCurrentCredentials } from './rotation.ts'
import { hostConfig, joinUrl } from './host-config.ts'
import { fileOrdersFor } from './spec-files.ts'
import { minorOf } from '../cluster-state/host-state.ts'
import type { Member } from '../cluster-state/members.ts'

/** Returns the spec's k3s options for one host. */
export const optionsOfHost = (
  { spec }: Pick<PlannerInput, 'spec'>,
  { role, name }: Pick<Member, 'role' | 'name'>,
): K3sConfig => k3sOptionsFor(spec, role, name)

export const desiredFolders = (input: PlannerInput, member: Member): K3sFolders =>
  k3sFoldersOf(optionsOfHost(input, member))

/** True if the host is set up for the spec's `data-dir` and kubelet `root-dir`. */
export const hasDesiredFolders = (input: PlannerInput, member: Member): boolean => {
  const { data, kubelet } = desiredFolders(input, member)
  return member.own.folders.data === data && member.own.folders.kubelet === kubelet
}

/** Returns the binary and image hashes for a host's architecture, or undefined if none are known. */
export const k3sArtifactsOf = (input: PlannerInput, member: Member): K3sArtifactHashes | undefined =>
  input.resolved.artifacts[member.arch]

/**
 * Upkeep downloads nothing for a host that has been set up already. Only an agent that would start with a
 * newer minor version than its servers goes back to theirs.
 */
export const keepsBinary = ({ upkeepHosts, spec }: PlannerInput, { role, own }: Member): boolean =>
  upkeepHosts !== undefined &&
  own.claim !== null &&
  own.binary !== null &&
  own.drift.binary === undefined &&
  (role === 'server' || minorOf(own.binary.version) <= minorOf(spec.k3s.version))

/** True if the host has the binary and images of the resolved config, in the folders of the spec. */
export const hasDesiredBinary = (input: PlannerInput, member: Member): boolean => {
  if (keepsBinary(input, member)) return true
  const wanted = k3sArtifactsOf(input, member)
  const { binary, images, drift } = member.own
  return (
    wanted !== undefined &&
    hasDesiredFolders(input, member) &&
    drift.binary === undefined &&
    binary?.sha256 === wanted.binary &&
    wanted.images.every(({ name, sha256 }) => images[name] === sha256)
  )
}

/**
 * True if the host's membership record (claim) names this cluster and its current restore generation. A
 * server's must also name the current first server; that doesn't matter for agents, which never initialize a
 * cluster.
 */
export const hasCurrentClaim = (input: PlannerInput, { role, own: { claim } }: Member): boolean =>
  claim !== null &&
  claim.cluster === input.spec.cluster &&
  claim.incarnation === input.resolved.incarnation &&
  (role === 'agent' || claim.seed === input.resolved.seed)

/** True if the host's k3s config, files, tokens, keys and cluster membership record are all up to date. */
export const hasDesiredConfig = (input: PlannerInput, member: Member): boolean =>
  member.own.config !== null &&
  member.own.drift.files === undefined &&
  hasCurrentClaim(input, member) &&
  hasCurrentCredentials(input, member) &&
  member.own.config.text === renderK3sConfig(hostConfig(input, member.id)) &&
  changedFilePaths(member.own.config.files, fileOrdersFor(input, member.id)).length === 0

/**
 * False if the host has joined with a token that lacks the CA hash, so that its next start would trust any
 * server. Joining adds the hash, but it is missing on older hosts and after a CA rotation.
 */
export const isTokenPinnedToCa = (
  input: PlannerInput,
  { id, own: { k3s }, external: { pinned } }: Member,
): boolean => pinned !== false || k3s?.wasActive !== true || joinUrl(input, id) === null

/**
 * Returns the sysctls that the kubelet requires. Empty unless the spec enables protect-kernel-defaults for
 * the role.
 */
export const desiredSysctls = (
  input: PlannerInput,
  { role, name }: Pick<Member, 'role' | 'name'>,
): SysctlValues =>
  k3sOptionsFor(input.spec, role, name)['protect-kernel-defaults'] === true ? KUBELET_SYSCTLS : {}

/** True if the sysctls that the kubelet requires are set now and will persist across a reboot. */
export const hasSysctls = (input: PlannerInput, member: Member): boolean => {
  const wanted = desiredSysctls(input, member)
  const { now, kept } = member.own.sysctls
  return differingSysctls(wanted, now).length === 0 && differingSysctls(wanted, kept).length === 0
}

/** True if the host has an IPv4 default route (its own or Drover's), or the cluster has no IPv4 services. */
export const hasDefaultRoute = (input: PlannerInput, { own }: Member): boolean =>
  input.resolved.standalone === true
    ? own.fallbackLink === true
    : own.route !== 'none' || !ipFamiliesOf(input.spec).includes(4)

/** True if the k3s unit is running and was started with the files now on disk. */
export const isRunningCurrentConfig = ({ own: { k3s } }: Member): boolean =>
  k3s !== null && k3s.current && (k3s.state === 'active' || k3s.state === 'starting')
