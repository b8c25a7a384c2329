import * as z from 'zod'
import { DISTRO_FIREWALLS } from '../firewall/layout.ts'
import { RulesetDigestsSchema } from '../firewall/ruleset.ts'
import { defineFact } from './define-fact.ts'

/** An open inbound SSH session, identified by its local and remote addresses. */
export type SshSession = FirewallFact['ssh'][number]

export const MAX_REPORTED_SSH_SESSIONS = 64

const FirewallFactSchema = z.lazy(() =>
  z.strictObject({
    active: RulesetDigestsSchema.nullable().describe('committed: persisted and in force; null: none'),
    staged: RulesetDigestsSchema.nullable().describe(
      'in force until its time is over, unless it is committed',
    ),
    backend: z
      .string()
      .max(32)
      .nullable()
      .describe('what could carry rules out; null: nothing that Drover knows'),
    inCharge: z
      .string()
      .max(400)
      .nullable()
      .describe('another firewall that decides what comes in, with the evidence'),
    frontEnd: z
      .enum(DISTRO_FIREWALLS)
      .exactOptional()
      .describe('the one in charge is this one alone, and the agent can open ports in it'),
    replaced: z.enum(DISTRO_FIREWALLS).exactOptional().describe('Drover has turned this one off'),
    unread: z
      .strictObject({
        why: z.string().max(400),
        traces: z.boolean().describe('files of a firewall of ours are on the host'),
      })
      .nullable()
      .describe('not null: it could not be read, so active and staged say nothing'),
    ssh: z
      .array(
        z.strictObject({
          local: z.string().max(64),
          port: z.int().min(1).max(65_535),
          peer: z.string().max(64),
        }),
      )
      .max(MAX_REPORTED_SSH_SESSIONS)
      .readonly()
      .describe('sessions that new rules must not cut off'),
    outside: z
      .literal(true)
      .exactOptional()
      .describe('it can tell outside interfaces from the one that nodes use; absent: it is too old'),
    repairs: z.int().min(0).describe('how often this agent has put the active rules back since it started'),
  }),
)
/**
 * A host's firewall state: the committed rules, the staged rules whose rollback timer is still running, and
 * any other active firewall.
 */
export type FirewallFact = z.infer<typeof FirewallFactSchema>

/** The firewall state of a fresh host: no rules and no other firewall. */
export const NO_FIREWALL: FirewallFact = {
  active: null,
  staged: null,
  backend: 'nftables',
  inCharge: null,
  unread: null,
  ssh: [],
  repairs: 0,
}

/** Placeholder digests for rules that couldn't be read. They match no real ruleset. */
export const UNREADABLE_RULESET_DIGESTS: FirewallFact['active'] & object = {
  rules: '0'.repeat(64),
  members: '0'.repeat(64),
}

/** Drover's active and staged firewall rules on the host, and any other active firewall. */
export const firewallFact = defineFact({ schema: FirewallFactSchema, bare: NO_FIREWALL })
