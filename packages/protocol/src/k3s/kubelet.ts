import * as z from 'zod'
import type { DeepReadonly } from '../base/json.ts'

/**
 * The sysctls that the kubelet requires under protect-kernel-defaults, limited to those that differ from the
 * kernel's defaults (see the k3s hardening guide).
 */
export const KUBELET_SYSCTLS = {
  'vm.overcommit_memory': 1,
  'vm.panic_on_oom': 0,
  'kernel.panic': 10,
  'kernel.panic_on_oops': 1,
} as const

/** A sysctl that Drover may set. */
export type SysctlName = keyof typeof KUBELET_SYSCTLS
export const SYSCTL_NAMES = Object.keys(KUBELET_SYSCTLS) as [SysctlName, ...SysctlName[]]

const NameSchema = z.enum(SYSCTL_NAMES)

/** Values for some or all of the sysctls that Drover may set. */
export const SysctlValuesSchema = z.lazy(() =>
  z.partialRecord(NameSchema, z.int().min(-2_147_483_648).max(2_147_483_647)),
)
export type SysctlValues = Readonly<z.infer<typeof SysctlValuesSchema>>

/** A host's sysctl state: the current, persisted and original values, and any overriding files. */
export const SysctlsSchema = z.lazy(() =>
  z.strictObject({
    now: SysctlValuesSchema.describe('what the kernel has'),
    kept: SysctlValuesSchema.describe("what Drover's file sets at every boot"),
    before: SysctlValuesSchema.describe('what was there before Drover set anything'),
    later: z
      .partialRecord(NameSchema, z.strictObject({ file: z.string().max(300), value: z.string().max(64) }))
      .describe("the last file that is read after Drover's and sets it too"),
  }),
)
export type Sysctls = DeepReadonly<z.infer<typeof SysctlsSchema>>

/** The sysctl state of a host for which nothing is known. */
export const EMPTY_SYSCTL_STATE: Sysctls = { now: {}, kept: {}, before: {}, later: {} }

/** Returns [name, value] pairs in the order of {@link KUBELET_SYSCTLS}. */
export const sysctlEntries = (
  values: SysctlValues,
): readonly (readonly [name: SysctlName, value: number])[] =>
  SYSCTL_NAMES.flatMap((name) => {
    const value = values[name]
    return value === undefined ? [] : [[name, value] as const]
  })

/** Returns the sysctls in `wanted` that are missing or different in `have`. */
export const differingSysctls = (wanted: SysctlValues, have: SysctlValues): readonly SysctlName[] =>
  sysctlEntries(wanted).flatMap(([name, value]) => (have[name] === value ? [] : [name]))

/** Returns the original values to restore. A sysctl that was changed after Drover set it is left alone. */
export const sysctlsToRestore = ({ now, kept, before }: Sysctls): SysctlValues =>
  Object.fromEntries(sysctlEntries(before).filter(([name]) => now[name] === kept[name]))

/**
 * Returns the value that each sysctl had before Drover first changed it: the recorded value if there is one,
 * otherwise the current value.
 */
export const originalSysctls = ({ now, before }: Sysctls, values: SysctlValues): SysctlValues => {
  const added = sysctlEntries(values).flatMap(([name]) =>
    now[name] === undefined ? [] : [[name, now[name]] as const],
  )
  return { ...Object.fromEntries(added), ...before }
}

/** The kubelet argument that Kubernetes 1.35 and later need on a host with cgroup v1. */
export const CGROUP_V1_ARG = 'fail-cgroupv1=false'

/** The kubelet reads `_` as `-`, and k3s removes the `+` or `-` that appends or prepends. */
const normalizeArg = (arg: string): string =>
  arg.replace(/^-{0,2}([\w-]*\w)[+-]?=/, (_found, flag: string) => `${flag.replaceAll('_', '-')}=`)

/** Returns the value of a kubelet argument in any spelling. The last one counts. */
export const kubeletArgOf = (args: unknown, name: string): string | undefined =>
  [args ?? []]
    .flat()
    .map((arg) => (typeof arg === 'string' ? normalizeArg(arg) : ''))
    .findLast((arg) => arg.startsWith(`${name}=`))
    ?.slice(name.length + 1)

/** True if a config or unit file allows cgroup v1 outside its comments, as a flag or as a kubelet field. */
export const mentionsCgroupV1Consent = (text: string): boolean =>
  text
    .split('\n')
    .some((line) => /fail-cgroupv1=false|failCgroupV1"?: {0,8}false/.test(line.split('#')[0] ?? ''))

/**
 * The kubelet evicts pods when less than this share of a disk is free, or less than these bytes. Both are
 * integers, because orders carry them.
 */
export type EvictionThreshold = { readonly perMille: number; readonly bytes: number }

export const evictionBytesOf = ({ perMille, bytes }: EvictionThreshold, diskBytes: number): number =>
  Math.max((perMille * diskBytes) / 1000, bytes)
