import { k3sUnitOf } from '@drover/protocol'
import type { HostReader } from '../../host/host.ts'
import { absolutePath } from '../../host/path.ts'
import { type CheckResult, failed, type HostContext, PASSED } from '../check.ts'

const UNITS = '/etc/systemd/system'

/**
 * Returns why an installed unit won't start at boot, or null. It asks systemd only if the usual link is
 * missing, so that a healthy host needs no subprocess.
 */
const whyNotAtBoot = async ({ files, units }: HostReader, unit: string): Promise<string | null> => {
  const file = absolutePath(`${UNITS}/${unit}.service`)
  if ((await files.readLink(file)) === '/dev/null') return `${unit}.service is masked`
  if (await files.has(absolutePath(`${UNITS}/multi-user.target.wants/${unit}.service`))) return null
  if (!(await files.has(file)) || (await units.state(unit)).enabled) return null
  return `${unit}.service is disabled`
}

/** Checks that k3s and the Drover agent start when the host boots. */
export const checkBoot = async ({ host, role }: HostContext): Promise<CheckResult> => {
  const k3s = await whyNotAtBoot(host, k3sUnitOf(role))
  if (k3s !== null) return failed(k3s.endsWith('masked') ? 'K3sMasked' : 'K3sDisabled', { evidence: k3s })
  const agent = await whyNotAtBoot(host, 'drover-agent')
  return agent === null ? PASSED : failed('DroverAgentDisabled', { evidence: agent })
}
