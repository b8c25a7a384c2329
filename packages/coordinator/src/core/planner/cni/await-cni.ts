import type { PlannerInput, Wait } from '@drover/protocol'
import { bootstrapAddonsOf } from '@drover/protocol/spec'
import { desiredManifests } from '../addons/index.ts'
import { membersOf } from '../cluster-state/members.ts'

const areBootstrapAddonsReady = (input: PlannerInput): boolean => {
  const [addons, servers] = [bootstrapAddonsOf(input.spec), membersOf(input, 'server')]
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
