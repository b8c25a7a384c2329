import { join } from 'node:path'
import { S3_TOOLS_CACHE } from '../../test/kit/s3/s3-tools.ts'

/**
 * The programs that slow tests look for on the PATH and that Debian lacks, with their packages on
 * conda-forge.
 */
export const SLOW_LANE_TOOLS = {
  helm: 'kubernetes-helm',
  actionlint: 'actionlint',
  // These are installed together, because the machine's own kubectl or helm may be too old.
  'kube-apiserver': 'kubernetes-server kubernetes-client kubernetes-helm>=4 etcd',
} as const

/** Returns the PATH, followed by the folders in which `scripts/set-up.ts` installs those programs. */
export const pathWithSlowLaneTools = (): string =>
  [
    process.env['PATH'],
    ...Object.keys(SLOW_LANE_TOOLS).map((tool) => join(S3_TOOLS_CACHE, tool, 'bin')),
  ].join(':')
