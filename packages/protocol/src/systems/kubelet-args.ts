/** The kubelet argument that Kubernetes 1.35 and later need on a host with cgroup v1. */
export const CGROUP_V1_ARG = 'fail-cgroupv1=false'

/** Returns the value of a kubelet argument, with or without leading dashes. The last one counts. */
export const kubeletArgOf = (args: unknown, name: string): string | undefined =>
  [args ?? []]
    .flat()
    .map((arg) => (typeof arg === 'string' ? arg.replace(/^--?/, '') : ''))
    .findLast((arg) => arg.startsWith(`${name}=`))
    ?.slice(name.length + 1)

/** True if a config or unit file allows cgroup v1 outside its comments, as a flag or as a kubelet field. */
export const mentionsCgroupV1Consent = (text: string): boolean =>
  text
    .split('\n')
    .some((line) => /fail-cgroupv1=false|failCgroupV1"?: {0,8}false/.test(line.split('#')[0] ?? ''))
