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
