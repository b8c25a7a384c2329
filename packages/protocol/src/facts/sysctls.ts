import { EMPTY_SYSCTL_STATE, SysctlsSchema } from '../k3s/kubelet-sysctls.ts'
import { defineFact } from './define-fact.ts'

/** The sysctl values that `protect-kernel-defaults` checks. */
export const sysctlsFact = defineFact({ schema: SysctlsSchema, bare: EMPTY_SYSCTL_STATE })
