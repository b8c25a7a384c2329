import type { SysctlName } from '@drover/protocol'
import { targetFromFirstArg, type HostSubsystem } from './subsystem.ts'

/** A process on the host. `exe` is empty if the executable's path can't be read. */
export type HostProcess = {
  readonly pid: number
  readonly parent: number
  readonly exe: string
  readonly cgroup: string
  /** True if the process is in its own PID namespace, as in a container. */
  readonly contained?: true
}

/** Read-only access to the host's processes and mounts. */
export type KernelReader = {
  readonly processes: () => Promise<readonly HostProcess[]>
  /** Mount points, in the order in which they were mounted. */
  readonly mounts: () => Promise<readonly string[]>
}

/** Access to the host's kernel, including killing processes and setting sysctls. */
export type KernelWriter = KernelReader & {
  readonly kill: (pid: number) => Promise<void>
  /** Sets a sysctl in the running kernel. Throws DroverError sysctl.refused if the kernel rejects it. */
  readonly setSysctl: (name: SysctlName, value: number) => Promise<void>
}

/** The mutating methods of `host.kernel`. */
export const KERNEL_MUTATIONS: HostSubsystem<KernelReader, KernelWriter> = {
  kill: String,
  setSysctl: targetFromFirstArg,
}
