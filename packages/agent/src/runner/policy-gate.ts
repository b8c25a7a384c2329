import { DROVER_LAYOUT, type StepClass, type StepKind, STEPS, type TypedOrder } from '@drover/protocol'
import { stepSettingsOf } from '@drover/protocol/options'
import { type PolicyDenial, type PolicyRequest, evaluatePolicy } from '../core/policy.ts'
import type { HostReader } from '../host/host.ts'
import { absolutePath } from '../host/path.ts'
import { readHostPolicy } from '../host/read/policy.ts'

const VETO = absolutePath(DROVER_LAYOUT.veto)

const stepClassOf = (order: TypedOrder): StepClass => {
  const definition = STEPS[order.kind] as { readonly class: (params: unknown) => StepClass }
  return definition.class(order.params)
}

const checkPolicy = async (
  host: HostReader,
  step: Omit<PolicyRequest, 'file' | 'veto'>,
): Promise<PolicyDenial | null> =>
  evaluatePolicy({ ...step, file: await readHostPolicy(host), veto: await host.files.has(VETO) })

/**
 * Re-reads the host's policy and VETO files. Returns why a step of this kind and class is denied, or null if
 * it is allowed.
 */
export const checkStepPolicy = (
  host: HostReader,
  kind: StepKind,
  stepClass: StepClass,
): Promise<PolicyDenial | null> => checkPolicy(host, { kind, class: stepClass })

/**
 * Returns why the host's policy or VETO file denies the order's step or its options, or null if it is
 * allowed.
 */
export const checkOrderPolicy = (host: HostReader, order: TypedOrder): Promise<PolicyDenial | null> =>
  checkPolicy(host, { kind: order.kind, class: stepClassOf(order), settings: stepSettingsOf(order) })
