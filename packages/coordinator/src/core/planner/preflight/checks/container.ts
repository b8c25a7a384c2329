import type { HostCheckCode } from '@drover/protocol'
import { k3sOptionsFor } from '@drover/protocol/spec'
import { unmetContainerRequirements } from '@drover/protocol/systems'
import { faultsWithCode, type HostCheck } from './check.ts'

export const checkContainer =
  (code: HostCheckCode): HostCheck =>
  ({ spec, role, host, measured: { traits } }) =>
    traits?.container === undefined
      ? []
      : faultsWithCode(
          code,
          unmetContainerRequirements(traits.container, k3sOptionsFor(spec, role, host.name), spec.files),
        )
