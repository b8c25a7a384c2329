import { ADDON_SENTENCES } from './addon-sentences.ts'
import { BACKUP_SENTENCES } from './backup-sentences.ts'
import { ADOPTION_SENTENCES } from './adoption-sentences.ts'
import { CHECK_SENTENCES } from './check-sentences.ts'
import { CHOICE_SENTENCES } from './choice-sentences.ts'
import { COMPATIBILITY_SENTENCES } from './compatibility-sentences.ts'
import { EVENT_SENTENCES } from './event-sentences.ts'
import { LOG_SENTENCES } from './log-sentences.ts'
import { NETWORK_SENTENCES } from './network-sentences.ts'
import { NODE_SENTENCES } from './node-sentences.ts'
import { OUTLINE_SENTENCES } from './outline-sentences.ts'
import { PLAN_SENTENCES } from './plan-sentences.ts'
import { PORT_SENTENCES } from './port-sentences.ts'
import { RECOVERY_SENTENCES } from './recovery-sentences.ts'
import { RUN_SENTENCES } from './run-sentences.ts'
import { SPEC_SENTENCES } from './spec-sentences.ts'
import { STEP_SENTENCES } from './step-sentences.ts'
import { VIP_SENTENCES } from './vip-sentences.ts'
import { WAIT_SENTENCES } from './wait-sentences.ts'

/**
 * The complete message catalog, from code to template. Each `{name}` is replaced with the argument of that
 * name.
 */
export const SENTENCES = {
  ...STEP_SENTENCES,
  ...PLAN_SENTENCES,
  ...WAIT_SENTENCES,
  ...VIP_SENTENCES,
  ...ADDON_SENTENCES,
  ...BACKUP_SENTENCES,
  ...ADOPTION_SENTENCES,
  ...NETWORK_SENTENCES,
  ...NODE_SENTENCES,
  ...PORT_SENTENCES,
  ...CHECK_SENTENCES,
  ...RECOVERY_SENTENCES,
  ...RUN_SENTENCES,
  ...EVENT_SENTENCES,
  ...CHOICE_SENTENCES,
  ...COMPATIBILITY_SENTENCES,
  ...SPEC_SENTENCES,
  ...LOG_SENTENCES,
  ...OUTLINE_SENTENCES,
} as const
