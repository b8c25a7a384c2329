import { type StepClass, STEPS, type TypedOrder } from '@drover/protocol'
import { stepSettingsOf } from '@drover/protocol/options'
import type { PolicyDenial } from '../core/policy.ts'
import type { HostReader } from '../host/host.ts'
import { checkStepPolicy } from '../host/read/policy.ts'

const stepClassOf = (order: TypedOrder): StepClass => {
  const definition = STEPS[order.kind] as { readonly class: (params: unknown) => StepClass }
  return definition.class(order.params)
}

/**
 * Returns why the host's policy or VETO file denies the order's step or its options, or null if it is
 * allowed.
 */
export const checkOrderPolicy = (host: HostReader, order: TypedOrder): Promise<PolicyDenial | null> =>
  checkStepPolicy(host, { kind: order.kind, class: stepClassOf(order), settings: stepSettingsOf(order) })
