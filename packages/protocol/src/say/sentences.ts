import { ADDON_MESSAGES } from './addon-sentences.ts'
import { BACKUP_MESSAGES } from './backup-sentences.ts'
import { ADOPTION_MESSAGES } from './adoption-sentences.ts'
import { CHECK_MESSAGES } from './check-sentences.ts'
import { CHOICE_MESSAGES } from './choice-sentences.ts'
import { COMPATIBILITY_MESSAGES } from './compatibility-sentences.ts'
import { EVENT_MESSAGES } from './event-sentences.ts'
import { LOG_MESSAGES } from './log-sentences.ts'
import { NETWORK_MESSAGES } from './network-sentences.ts'
import { NODE_MESSAGES } from './node-sentences.ts'
import { OUTLINE_MESSAGES } from './outline-sentences.ts'
import { PLAN_MESSAGES } from './plan-sentences.ts'
import { PORT_MESSAGES } from './port-sentences.ts'
import { RECOVERY_MESSAGES } from './recovery-sentences.ts'
import { RUN_MESSAGES } from './run-sentences.ts'
import { SPEC_MESSAGES } from './spec-sentences.ts'
import { STEP_MESSAGES } from './step-sentences.ts'
import { VIP_MESSAGES } from './vip-sentences.ts'
import { WAIT_MESSAGES } from './wait-sentences.ts'

/**
 * The complete message catalog, from code to template. Each `{name}` is replaced with the argument of that
 * name.
 */
export const MESSAGES = {
  ...STEP_MESSAGES,
  ...PLAN_MESSAGES,
  ...WAIT_MESSAGES,
  ...VIP_MESSAGES,
  ...ADDON_MESSAGES,
  ...BACKUP_MESSAGES,
  ...ADOPTION_MESSAGES,
  ...NETWORK_MESSAGES,
  ...NODE_MESSAGES,
  ...PORT_MESSAGES,
  ...CHECK_MESSAGES,
  ...RECOVERY_MESSAGES,
  ...RUN_MESSAGES,
  ...EVENT_MESSAGES,
  ...CHOICE_MESSAGES,
  ...COMPATIBILITY_MESSAGES,
  ...SPEC_MESSAGES,
  ...LOG_MESSAGES,
  ...OUTLINE_MESSAGES,
} as const
