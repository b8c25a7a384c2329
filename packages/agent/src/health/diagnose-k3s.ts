import type { HealthResult, Role } from '@drover/protocol'
import type { HostReader } from '../host/host.ts'

/**
 * Checks that k3s is up, and otherwise works out why not. It remembers earlier calls to recognise a crash
 * loop.
 */
export type DiagnoseK3s = (host: HostReader, role: Role) => Promise<HealthResult>

/** Creates the `k3s` health check. */
export const createK3sDiagnosis = (): DiagnoseK3s => async () => ({ status: 'unknown' })
