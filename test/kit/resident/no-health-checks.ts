import type { HealthMonitor } from '../../../packages/agent/src/health/health-monitor.ts'

/** The health monitor of a host outside any cluster. */
export const NO_HEALTH_CHECKS: HealthMonitor = {
  read: async () => null,
  readApplications: () => undefined,
  setApplicationScope: () => undefined,
  checkNow: async () => undefined,
  onStepEnd: () => undefined,
  stop: () => undefined,
}
