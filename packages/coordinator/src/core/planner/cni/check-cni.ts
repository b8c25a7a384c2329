import { type ClusterSpec, createMessage, type Finding, type PlannerInput } from '@drover/protocol'
import { bootstrapAddonsOf, otherCniOf } from '@drover/protocol/spec'
import { hasReadyNode } from '../cluster-state/cni-state.ts'
import { hasClusterEverStarted } from '../cluster-state/has-cluster-run.ts'
import { membersOf } from '../cluster-state/members.ts'
import { finding } from '../finding.ts'
import type { ResolveInput } from '../resolve/resolve-input.ts'

/** False while the servers can't tell, so that an outage isn't mistaken for a missing CNI. */
const isWithoutCni = (input: PlannerInput): boolean =>
  !hasReadyNode(input) &&
  membersOf(input).every(
    ({ own, external: { node } }) => own.k3s?.wasActive !== true || node === 'notReady' || node === 'absent',
  )

/** Says where the Nodes get their CNI from, as long as they have none. */
export const checkCniNeeded = (input: PlannerInput): readonly Finding[] => {
  const { spec } = input
  const cni = otherCniOf(spec)
  if (cni === null || !isWithoutCni(input)) return []
  const names = (cni.addon === undefined ? bootstrapAddonsOf(spec) : [cni.addon]).map(({ name }) => name)
  if (cni.addon !== undefined)
    return [finding('note', createMessage('finding.cni-addon', { names: cni.addon.name }))]
  return names.length === 0
    ? [finding('asks', createMessage('finding.cni-needed', { cluster: spec.cluster }))]
    : [
        finding(
          'note',
          createMessage('finding.cni-guess', { cluster: spec.cluster, names: names.join(' or ') }),
        ),
      ]
}

const UNNAMED = 'another CNI'

const titleOf = (spec: ClusterSpec): string => {
  const cni = otherCniOf(spec)
  return cni === null ? 'flannel' : (cni.known?.title ?? UNNAMED)
}

/** Warns before the CNI of a running cluster is replaced or removed. Naming an unnamed one changes nothing. */
export const checkCniChange = (input: ResolveInput): readonly Finding[] => {
  const { spec, approved, previous } = input
  if (!approved || !previous || !hasClusterEverStarted(input, previous)) return []
  const [was, wanted] = [titleOf(approved), titleOf(spec)]
  const isNaming = [was, wanted].includes(UNNAMED) && ![was, wanted].includes('flannel')
  if (was !== wanted && !isNaming)
    return [finding('asks', createMessage('finding.cni-change', { was, wanted }))]
  const name = otherCniOf(approved)?.addon?.name
  return name === undefined || spec.addons?.some((addon) => addon.name === name) === true
    ? []
    : [finding('asks', createMessage('finding.cni-removed', { name }))]
}
