import {
  type AddonSpec,
  type ClusterSpec,
  createMessage,
  type Finding,
  type PlannerInput,
  type Wait,
} from '@drover/protocol'
import { bootstrapAddonsOf, helmValueAt, otherCniOf } from '@drover/protocol/spec'
import { hasReadyNode } from '../cluster-state/node-readiness.ts'
import { hasClusterEverStarted } from '../cluster-state/servers.ts'
import { membersOf, remainingMembersOf } from '../cluster-state/members.ts'
import { finding } from '../finding.ts'
import type { ResolveInput } from '../cluster-state/resolve-input.ts'
import { desiredManifests } from '../addons/index.ts'

/** False while the servers can't tell, so that an outage isn't mistaken for a missing CNI. */
const isWithoutCni = (input: PlannerInput): boolean =>
  !hasReadyNode(input) &&
  membersOf(input).every(
    ({ own, external: { node } }) => own.k3s?.wasActive !== true || node === 'notReady' || node === 'absent',
  )

/** Says where the Nodes get their CNI from. */
const describeCniSource = (spec: ClusterSpec, addon: AddonSpec | undefined): Finding => {
  if (addon !== undefined) return finding('note', createMessage('finding.cni-addon', { names: addon.name }))
  const { cluster } = spec
  const names = bootstrapAddonsOf(spec).map(({ name }) => name)
  return names.length === 0
    ? finding('asks', createMessage('finding.cni-needed', { cluster }))
    : finding('note', createMessage('finding.cni-guess', { cluster, names: names.join(' or ') }))
}

/** The replicas of Cilium's operator, two by default, can't share a Node. */
const checkCiliumOperator = (input: PlannerInput, addon: AddonSpec): readonly Finding[] => {
  const replicas = Number(helmValueAt(addon, 'operator.replicas') ?? 2)
  const nodes = remainingMembersOf(input).length
  return addon.manifest === undefined && replicas > nodes
    ? [finding('asks', createMessage('finding.cni-replicas', { name: addon.name, replicas, nodes }))]
    : []
}

/** Reports that the Nodes need a CNI as long as they have none, and a CNI that the cluster is too small for. */
export const checkCniNeeded = (input: PlannerInput): readonly Finding[] => {
  const cni = otherCniOf(input.spec)
  if (cni === null) return []
  return [
    ...(isWithoutCni(input) ? [describeCniSource(input.spec, cni.addon)] : []),
    ...(cni.name === 'cilium' && cni.addon !== undefined ? checkCiliumOperator(input, cni.addon) : []),
  ]
}

const UNKNOWN_CNI_LABEL = 'another CNI'

const titleOf = (spec: ClusterSpec): string => {
  const cni = otherCniOf(spec)
  return cni === null ? 'flannel' : (cni.known?.title ?? UNKNOWN_CNI_LABEL)
}

const checkCniRemoval = (approved: ClusterSpec, { addons = [] }: ClusterSpec): readonly Finding[] => {
  const name = otherCniOf(approved)?.addon?.name
  return name === undefined || addons.some((addon) => addon.name === name)
    ? []
    : [finding('asks', createMessage('finding.cni-removed', { name }))]
}

/**
 * Warns before the CNI of a running cluster is replaced or removed. It isn't a replacement if the spec only
 * starts or stops saying which CNI other than flannel is used.
 */
export const checkCniChange = (input: ResolveInput): readonly Finding[] => {
  const { spec, approved, previous } = input
  if (!approved || !previous || !hasClusterEverStarted(input, previous)) return []
  const was = titleOf(approved)
  const wanted = titleOf(spec)
  const isNaming = [was, wanted].includes(UNKNOWN_CNI_LABEL) && ![was, wanted].includes('flannel')
  if (was !== wanted && !isNaming)
    return [finding('asks', createMessage('finding.cni-change', { was, wanted }))]
  return checkCniRemoval(approved, spec)
}

const areBootstrapAddonsReady = (input: PlannerInput): boolean => {
  const addons = bootstrapAddonsOf(input.spec)
  const servers = membersOf(input, 'server')
  return desiredManifests(input)
    .filter(({ addon }) => addons.some(({ name }) => name === addon))
    .every(({ name }) => servers.some(({ own }) => own.manifests[name]?.ready === true))
}

/**
 * Drops the waits for ordinary add-ons while the operator has yet to install a CNI. Their pods can't start
 * before that, so their time limits must not run.
 */
export const withoutWaitsBehindCni = (input: PlannerInput, waits: readonly Wait[]): readonly Wait[] =>
  waits.some(({ kind }) => kind === 'cni') && areBootstrapAddonsReady(input)
    ? waits.filter(({ kind }) => kind !== 'manifest')
    : waits
