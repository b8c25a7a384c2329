import { k3sUnitOf } from '@drover/protocol'
import { whyNotAtBoot } from '../../host/read/starts-at-boot.ts'
import { type CheckResult, failed, type HostContext, PASSED } from '../check.ts'

/** Checks that k3s and the Drover agent start when the host boots. */
export const checkBoot = async ({ host, role }: HostContext): Promise<CheckResult> => {
  const k3s = await whyNotAtBoot(host, k3sUnitOf(role))
  if (k3s !== null) return failed(k3s.endsWith('masked') ? 'K3sMasked' : 'K3sDisabled', { evidence: k3s })
  const agent = await whyNotAtBoot(host, 'drover-agent')
  return agent === null ? PASSED : failed('DroverAgentDisabled', { evidence: agent })
}
