import type { TemplateArgs } from '../fill-template.ts'
import { type Advice, fillAdvice } from '../remedy.ts'
import { ADDON_MESSAGES } from './addon-messages.ts'
import { ADDRESS_MESSAGES } from './address-messages.ts'
import { ADOPTION_MESSAGES } from './adoption-messages.ts'
import { AUTO_PATCH_MESSAGES } from './auto-patch-messages.ts'
import { BACKUP_MESSAGES } from './backup-messages.ts'
import { HOST_CHECK_MESSAGES } from './check-messages.ts'
import { COORDINATOR_MESSAGES } from './coordinator-messages.ts'
import { DEFAULT_MESSAGES } from './default-messages.ts'
import type { CatalogEntry, FindingDefinition } from './definition.ts'
import { ETCD_MESSAGES } from './etcd-messages.ts'
import { FIREWALL_MESSAGES } from './firewall-messages.ts'
import { HOST_HEALTH_MESSAGES } from './host-health-messages.ts'
import { INVARIANT_MESSAGES } from './invariant-messages.ts'
import { MAINTENANCE_MESSAGES } from './maintenance-messages.ts'
import { MEMBERSHIP_MESSAGES } from './membership-messages.ts'
import { NETWORK_MESSAGES } from './network-messages.ts'
import { PLAN_MESSAGES } from './plan-messages.ts'
import { RECOVERY_MESSAGES } from './recovery-messages.ts'
import { NAMESPACE_MESSAGES } from './namespace-messages.ts'
import { RESTORE_MESSAGES } from './restore-messages.ts'
import { ROLLOUT_MESSAGES } from './rollout-messages.ts'
import { ROTATION_MESSAGES } from './rotation-messages.ts'
import { RUN_MESSAGES } from './run-messages.ts'
import { SPEC_MESSAGES } from './spec-messages.ts'
import { STEP_MESSAGES } from './step-messages.ts'
import { TEMPLATE_MESSAGES } from './template-messages.ts'
import { UPGRADE_MESSAGES } from './upgrade-messages.ts'
import { WAIT_MESSAGES } from './wait-messages.ts'
import { APPLICATION_MESSAGES } from './application-messages.ts'
import { WORKLOAD_MESSAGES } from './workload-messages.ts'
import { VOLUME_MESSAGES } from './volume-messages.ts'
import { EFFECT_MESSAGES } from './effect-messages.ts'

// The catalogs are kept in a list, because spreading them into one object takes longer than loading them.
const CATALOGS = [
  STEP_MESSAGES,
  PLAN_MESSAGES,
  EFFECT_MESSAGES,
  WAIT_MESSAGES,
  RUN_MESSAGES,
  SPEC_MESSAGES,
  DEFAULT_MESSAGES,
  MEMBERSHIP_MESSAGES,
  ADDRESS_MESSAGES,
  NETWORK_MESSAGES,
  ADDON_MESSAGES,
  ADOPTION_MESSAGES,
  ETCD_MESSAGES,
  UPGRADE_MESSAGES,
  AUTO_PATCH_MESSAGES,
  ROTATION_MESSAGES,
  FIREWALL_MESSAGES,
  MAINTENANCE_MESSAGES,
  WORKLOAD_MESSAGES,
  APPLICATION_MESSAGES,
  HOST_HEALTH_MESSAGES,
  RESTORE_MESSAGES,
  NAMESPACE_MESSAGES,
  RECOVERY_MESSAGES,
  BACKUP_MESSAGES,
  VOLUME_MESSAGES,
  ROLLOUT_MESSAGES,
  TEMPLATE_MESSAGES,
  COORDINATOR_MESSAGES,
  INVARIANT_MESSAGES,
  HOST_CHECK_MESSAGES,
] as const

type CodeOf<Catalog> = Catalog extends unknown ? keyof Catalog : never

const ENTRIES = CATALOGS.flatMap((catalog) => Object.entries<CatalogEntry>(catalog))

// The web page's bundle replaces this file with the few entries that it needs (scripts/package/page-files.ts).

// Without a prototype, V8 stores an object as a hash table, which it fills much faster.
const templates = Object.create(null) as Record<string, string>
for (const [code, entry] of ENTRIES) templates[code] = typeof entry === 'string' ? entry : entry.text

/** The template of every message, by code. */
export const MESSAGES = templates as Readonly<Record<CodeOf<(typeof CATALOGS)[number]>, string>>

/** The definition of every finding, by code. */
export const FINDINGS: ReadonlyMap<string, FindingDefinition> = new Map(
  ENTRIES.flatMap(([code, entry]) =>
    typeof entry === 'object' && 'fix' in entry ? [[code, entry] as const] : [],
  ),
)

/** The remedy of every message that has one, by code. */
export const REMEDIES: ReadonlyMap<string, Advice> = new Map(
  ENTRIES.flatMap(([code, entry]) =>
    typeof entry === 'object' && entry.remedy ? [[code, entry] as const] : [],
  ),
)

/** A finding's remedy belongs to its fix, and any other message's to its text. */
export const fillMessage = (code: keyof typeof MESSAGES, args: TemplateArgs): string =>
  fillAdvice(MESSAGES[code], FINDINGS.has(code) ? undefined : REMEDIES.get(code), args)
