import { KUBELET_SYSCTLS } from '@drover/protocol'

/** The sysctl values that the kubelet's container manager requires under protect-kernel-defaults. */
export const PROTECTED_KERNEL_SYSCTLS = {
  ...KUBELET_SYSCTLS,
  'kernel.keys.root_maxkeys': 1_000_000,
  'kernel.keys.root_maxbytes': 25_000_000,
} as const

export const sysctlPath = (name: string): string => `/proc/sys/${name.replaceAll('.', '/')}`
