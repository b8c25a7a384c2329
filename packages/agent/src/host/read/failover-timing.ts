import { manifestPath } from '@drover/protocol'
import { FAILOVER_MANIFEST, type FailoverTiming, parseFailoverSettings } from '@drover/protocol/failover'
import type { HostReader } from '../host.ts'
import { absolutePath } from '../path.ts'

/** Returns null unless this host is a server of a cluster with `workloadFailover`. */
export const readFailoverTiming = async (host: HostReader): Promise<FailoverTiming | null> =>
  parseFailoverSettings((await host.files.text(absolutePath(manifestPath(FAILOVER_MANIFEST)))) ?? '')
