import { CHART_MESSAGES } from './chart-messages.ts'
import { ADDON_MESSAGES } from './addon-messages.ts'
import { ADDRESS_MESSAGES } from './address-messages.ts'
import { AGENT_UPDATE_MESSAGES } from './agent-update-messages.ts'
import { BACKUP_HEALTH_MESSAGES } from './backup-health-messages.ts'
import { BUILT_IN_ADDON_MESSAGES } from './built-in-addon-messages.ts'
import { BACKUP_MESSAGES } from './backup-messages.ts'
import { ADOPTION_MESSAGES } from './adoption-messages.ts'
import { HOST_CHECK_MESSAGES } from './check-messages.ts'
import { ROLE_AND_ADDRESS_MESSAGES } from './choice-messages.ts'
import { CNI_MESSAGES } from './cni-messages.ts'
import { COMPATIBILITY_MESSAGES } from './compatibility-messages.ts'
import { DRIFT_MESSAGES } from './drift-messages.ts'
import { DRILL_MESSAGES } from './drill-messages.ts'
import { ETCD_MESSAGES } from './etcd-messages.ts'
import { ENROLMENT_MESSAGES } from './enrolment-messages.ts'
import { EVENT_MESSAGES } from './event-messages.ts'
import { FILE_MESSAGES } from './file-messages.ts'
import { HOST_COPY_MESSAGES } from './host-copy-messages.ts'
import { KUBECONFIG_MESSAGES } from './kubeconfig-messages.ts'
import { LOG_MESSAGES } from './log-messages.ts'
import { MAINTENANCE_MESSAGES } from './maintenance-messages.ts'
import { EXPOSURE_MESSAGES } from './exposure-messages.ts'
import { NETWORK_MESSAGES } from './network-messages.ts'
import { NODE_MESSAGES } from './node-messages.ts'
import { OPTION_MESSAGES } from './option-messages.ts'
import { OS_UPDATE_MESSAGES } from './os-update-messages.ts'
import { PLAN_SUMMARY_MESSAGES } from './outline-messages.ts'
import { PLAN_MESSAGES } from './plan-messages.ts'
import { PORT_MESSAGES } from './port-messages.ts'
import { STANDBY_MESSAGES } from './standby-messages.ts'
import { RECOVERY_KEY_MESSAGES } from './recovery-key-messages.ts'
import { RECOVERY_MESSAGES } from './recovery-messages.ts'
import { RESTORE_ONTO_MESSAGES } from './restore-onto-messages.ts'
import { ROLE_CHANGE_MESSAGES } from './role-messages.ts'
import { ROLLOUT_MESSAGES } from './rollout-messages.ts'
import { RUN_MESSAGES } from './run-messages.ts'
import { SECRET_MESSAGES } from './secret-messages.ts'
import { SPEC_MESSAGES } from './spec-messages.ts'
import { STEP_MESSAGES } from './step-messages.ts'
import { SYSTEM_MESSAGES } from './system-messages.ts'
import { VIP_MESSAGES } from './vip-messages.ts'
import { WAIT_MESSAGES } from './wait-messages.ts'
import { WEB_TLS_MESSAGES } from './web-tls-messages.ts'

/**
 * The complete message catalog, from code to template. Each `{name}` is replaced with the argument of that
 * name.
 */
export const MESSAGES = {
  ...STEP_MESSAGES,
  ...PLAN_MESSAGES,
  ...WAIT_MESSAGES,
  ...SYSTEM_MESSAGES,
  ...VIP_MESSAGES,
  ...WEB_TLS_MESSAGES,
  ...ADDON_MESSAGES,
  ...CHART_MESSAGES,
  ...BACKUP_MESSAGES,
  ...BUILT_IN_ADDON_MESSAGES,
  ...BACKUP_HEALTH_MESSAGES,
  ...ADOPTION_MESSAGES,
  ...AGENT_UPDATE_MESSAGES,
  ...DRIFT_MESSAGES,
  ...DRILL_MESSAGES,
  ...ETCD_MESSAGES,
  ...FILE_MESSAGES,
  ...NETWORK_MESSAGES,
  ...EXPOSURE_MESSAGES,
  ...ADDRESS_MESSAGES,
  ...NODE_MESSAGES,
  ...MAINTENANCE_MESSAGES,
  ...CNI_MESSAGES,
  ...PORT_MESSAGES,
  ...HOST_CHECK_MESSAGES,
  ...RECOVERY_KEY_MESSAGES,
  ...STANDBY_MESSAGES,
  ...RECOVERY_MESSAGES,
  ...ROLLOUT_MESSAGES,
  ...RUN_MESSAGES,
  ...ENROLMENT_MESSAGES,
  ...EVENT_MESSAGES,
  ...ROLE_AND_ADDRESS_MESSAGES,
  ...RESTORE_ONTO_MESSAGES,
  ...ROLE_CHANGE_MESSAGES,
  ...COMPATIBILITY_MESSAGES,
  ...SPEC_MESSAGES,
  ...OPTION_MESSAGES,
  ...OS_UPDATE_MESSAGES,
  ...HOST_COPY_MESSAGES,
  ...KUBECONFIG_MESSAGES,
  ...SECRET_MESSAGES,
  ...LOG_MESSAGES,
  ...PLAN_SUMMARY_MESSAGES,
} as const
