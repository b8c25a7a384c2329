import { readFileSync } from 'node:fs'
import { type Json, rulesetDigests, type Ruleset, EXAMPLE_RULESET } from '@drover/protocol'
import { describe, expect, it } from 'vitest'
import {
  startTrialCommands,
  updateMembersCommands,
  commitGenerationCommands,
  prepareGenerationCommands,
  replaceTableCommands,
} from './commands.ts'
import { renderNftTransaction } from './nft.ts'
import { EMPTY_FIREWALL_STATE, firewallStateOf } from './state.ts'
import { parseNftTable } from './table.ts'

const BASE = EXAMPLE_RULESET
const RULES: Ruleset = {
  ...BASE,
  guarded: ['eth0', 'eth1'],
  nodes: ['10.0.0.77', '10.0.0.11'],
  servers: [],
  admins: ['10.9.0.0/24', '10.9.1.0/24', '10.9.2.0/24', '9.9.9.9/32', 'fd00:1::/64'],
  admit: [
    ...BASE.admit,
    { from: 'anyone', proto: 'tcp', ports: [80, 81, 443, '30000-32767'] },
    { from: 'servers', proto: 'tcp', ports: ['2379-2380'] },
  ],
  overlay: ['10.42.0.0/16', '10.43.0.0/16', 'fd42::/48'],
}
/**
 * The output of nft 1.0.6 after loading the rules above. It merges adjacent networks and ports, and reorders
 * sets.
 */
const LISTED = readFileSync(
  new URL('../../../../../test/fixtures/nft/nft-1.0.6-list-table.json', import.meta.url),
  'utf8',
)

const file = (ruleset: Ruleset): string => renderNftTransaction(replaceTableCommands(ruleset))
const read = (text: string): ReturnType<typeof firewallStateOf> => firewallStateOf(parseNftTable(text))

/** Returns the nft listing with one object modified. */
const changed = (find: RegExp, change: (text: string) => string): string => {
  const { nftables } = JSON.parse(LISTED) as { nftables: Json[] }
  const at = nftables.findIndex((one) => find.test(JSON.stringify(one)))
  expect(at).toBeGreaterThan(0)
  return JSON.stringify({
    nftables: nftables.map((one, index) =>
      index === at ? (JSON.parse(change(JSON.stringify(one))) as Json) : one,
    ),
  })
}

describe('reading the nftables table', () => {
  it('derives the same ruleset digests from the kernel listing and from the saved file', () => {
    expect(read(LISTED)).toMatchObject({
      active: { digests: rulesetDigests(RULES) },
      staged: null,
      expired: false,
    })
    expect(read(file(RULES)).active?.digests).toEqual(rulesetDigests(RULES))
    expect(read(LISTED).active?.ruleset).toEqual(read(file(RULES)).active?.ruleset)
  })

  it('detects the VRRP rule whether nft prints the protocol by number or by name', () => {
    const shared: Ruleset = { ...RULES, vrrp: true }
    expect(rulesetDigests(shared).rules).not.toBe(rulesetDigests(RULES).rules)
    for (const text of [file(shared), file(shared).replace('"right":112', '"right":"vrrp"')])
      expect(read(text).active?.digests).toEqual(rulesetDigests(shared))
  })

  it('the networks outside which admins follow a host can be read back from its nftables rules', () => {
    const following: Ruleset = {
      ...RULES,
      plannedNetworks: ['10.0.0.0/24', '192.168.9.0/24'],
      routed: ['10.42.0.0/16'],
    }
    expect(read(file(following)).active).toMatchObject({
      digests: rulesetDigests(following),
      ruleset: { plannedNetworks: following.plannedNetworks, routed: following.routed },
    })
  })

  it('the public interfaces of a ruleset can be read back from its nftables rules', () => {
    for (const outside of [['eth1'], ['eth1', 'eth2']]) {
      const withOutside: Ruleset = { ...RULES, outside, vrrp: true }
      expect(rulesetDigests(withOutside).rules).not.toBe(rulesetDigests({ ...RULES, vrrp: true }).rules)
      expect(read(file(withOutside)).active).toEqual({
        digests: rulesetDigests(withOutside),
        ruleset: expect.objectContaining({ outside }) as unknown,
      })
    }
  })

  it.each([
    ['another port', /"range":\[80,81\]/, ['80,81', '80,82']],
    ['another network', /"addr":"10.42.0.0"/, ['10.42.0.0', '10.40.0.0']],
    ['an interface that is not looked at', /"iifname"/, ['eth1', 'eth2']],
    ['another verdict', /"nd-redirect".*accept/, ['"accept"', '"drop"']],
    ['another generation', /"goto"/, ['gen_', 'gen_f']],
    ['another hook', /"hook"/, ['-110', '-90']],
    ['another policy', /"hook"/, ['"policy":"accept"', '"policy":"drop"']],
  ])(
    "an nftables table with %s no longer matches the digests of Drover's ruleset",
    (_what, find, [from = '', to = '']) => {
      const state = read(changed(find, (text) => text.replace(from, to)))
      expect(state.active?.digests).not.toEqual(rulesetDigests(RULES))
    },
  )

  it("the ruleset's digests reflect a node address that was removed from the nftables set", () => {
    const less = read(
      changed(/"node4_/, (text) => text.replace('"10.0.0.77",', '').replace(',"10.0.0.77"', '')),
    )
    expect(less.active?.digests).toEqual(rulesetDigests({ ...RULES, nodes: ['10.0.0.11'] }))
  })

  it('no firewall rules count as active if the table is missing or no traffic is sent to their chain', () => {
    expect(read('{"nftables":[]}')).toEqual(EMPTY_FIREWALL_STATE)
    expect(read(renderNftTransaction(prepareGenerationCommands(RULES)))).toMatchObject({
      active: null,
      staged: null,
      generations: [rulesetDigests(RULES).rules.slice(0, 12)],
    })
  })

  it('rules on trial are reported as staged while their timer runs, and as expired afterwards', () => {
    const staged = [
      ...prepareGenerationCommands(RULES),
      ...startTrialCommands(rulesetDigests(RULES).rules, null, 2_500),
    ]
    expect(read(renderNftTransaction(staged))).toMatchObject({
      active: null,
      staged: { digests: rulesetDigests(RULES) },
      expired: false,
    })
    expect(JSON.stringify(staged)).toContain('"timeout":3')
    expect(read(renderNftTransaction(staged.slice(0, -1)))).toMatchObject({
      active: null,
      staged: null,
      expired: true,
    })
  })
})

describe('updating the nftables table', () => {
  it("committing one version of the firewall rules deletes the other versions' chains and sets", () => {
    const text = JSON.stringify(commitGenerationCommands(rulesetDigests(RULES).rules, ['abcdefabcdef']))
    expect(text).toContain('gen_abcdefabcdef')
    expect(text.match(/"delete"/g)).toHaveLength(5)
  })

  it('a cluster membership change adds and removes only the changed addresses in the nftables sets', () => {
    const to = { nodes: ['10.0.0.11', 'fd00::9'], servers: ['10.0.0.11'] }
    const text = JSON.stringify(updateMembersCommands(rulesetDigests(RULES).rules, RULES, to))
    expect(text).toMatch(/add.*node6_.*fd00::9/)
    expect(text).toMatch(/delete.*node4_\w+","elem":\["10.0.0.77"\]/)
    expect(text).not.toContain('"rule"')
    expect(updateMembersCommands(rulesetDigests(RULES).rules, to, to)).toEqual([])
  })
})

it("reads back the rules for another CNI, with nft's names for its protocols", () => {
  const ruleset: Ruleset = {
    ...RULES,
    outside: ['eth1'],
    routed: ['10.42.0.0/16', 'fd42::/48'],
    protocols: ['esp', 'ipip'],
  }
  const listed = file(ruleset)
    .replaceAll('"right":4}', '"right":"ipencap"}')
    .replaceAll('"right":50}', '"right":"esp"}')
  expect(listed).toContain('ipencap')
  expect(read(listed)).toEqual(read(file(ruleset)))
  expect(read(listed).active?.digests).toEqual(rulesetDigests(ruleset))
})

it('reads back the node interface, also if no rule names it', () => {
  for (const following of [{}, { plannedNetworks: ['10.0.0.0/24'] }]) {
    const ruleset: Ruleset = { ...RULES, ...following, nodeInterface: 'eth1' }
    expect(rulesetDigests(ruleset)).not.toEqual(rulesetDigests({ ...RULES, ...following }))
    expect(read(file(ruleset)).active?.digests).toEqual(rulesetDigests(ruleset))
  }
})
