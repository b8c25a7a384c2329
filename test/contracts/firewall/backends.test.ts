import { readFileSync, writeFileSync } from 'node:fs'
import { FIREWALL_LAYOUT, rulesetDigests, type Ruleset, EXAMPLE_RULESET } from '@drover/protocol'
import { FIREWALL_BACKENDS } from '@drover/agent'
import { afterEach, describe, expect, it } from 'vitest'
import { replaceTableCommands } from '../../../packages/agent/src/core/firewall/commands.ts'
import { renderNftTransaction } from '../../../packages/agent/src/core/firewall/nft.ts'
import { flushNftRuleset, expireFirewallTrial, powerCycle } from '../../kit/fake-host/fake-host.ts'
import { captureHostState } from '../step/execute-order.ts'
import { removeFakeHostDir, fakeHostAt, createFakeHostDir } from '../step/step-case.ts'

const RULES: Ruleset = EXAMPLE_RULESET
const OTHERS: Ruleset = { ...RULES, admins: ['192.0.2.0/24'], nodes: ['10.0.0.11', 'fd00::12'] }
const roots: string[] = []
afterEach(() => roots.splice(0).forEach(removeFakeHostDir))

const freshRoot = (): string => {
  const root = createFakeHostDir()
  roots.push(root)
  return root
}

describe.each(FIREWALL_BACKENDS.map((backend) => [backend.name, backend] as const))(
  'firewall backend %s',
  (_name, backend) => {
    /** Creates a host with these rules committed. */
    const hostWithCommittedRules = async (ruleset: Ruleset): Promise<string> => {
      const root = freshRoot()
      await backend.stage(fakeHostAt(root), { ruleset, windowMs: 5_000 })
      await backend.commit(fakeHostAt(root), ruleset)
      return root
    }
    const digests = async (root: string) => {
      const { active, staged } = await backend.read(fakeHostAt(root))
      const kept = await backend.readSaved(fakeHostAt(root))
      return {
        active: active?.digests ?? null,
        staged: staged?.digests ?? null,
        kept: kept === null ? null : rulesetDigests(kept),
      }
    }
    const all = (ruleset: Ruleset | null) => {
      const of = ruleset === null ? null : rulesetDigests(ruleset)
      return { active: of, staged: null, kept: of }
    }

    it('a firewall backend finds no rules on a fresh host', async () => {
      expect(await digests(freshRoot())).toEqual(all(null))
    })

    it('a firewall backend reads back its staged rules, even after staging them twice', async () => {
      const root = freshRoot()
      for (let time = 0; time < 2; time += 1) {
        await backend.stage(fakeHostAt(root), { ruleset: RULES, windowMs: 5_000 })
        expect(await digests(root)).toEqual({ ...all(null), staged: rulesetDigests(RULES) })
      }
    })

    it.each(['kernel', 'timer'] as const)(
      'the %s timeout is enough on its own to roll back uncommitted firewall rules',
      async (by) => {
        const root = freshRoot()
        await backend.stage(fakeHostAt(root), { ruleset: RULES, windowMs: 5_000 })
        expireFirewallTrial(root, by)
        expect(await digests(root)).toEqual(all(null))
        const kept = await hostWithCommittedRules(RULES)
        await backend.stage(fakeHostAt(kept), { ruleset: OTHERS, windowMs: 5_000 })
        expect(await digests(kept)).toEqual({ ...all(RULES), staged: rulesetDigests(OTHERS) })
        expireFirewallTrial(kept, by)
        expect(await digests(kept)).toEqual(all(RULES))
      },
    )

    it('committed firewall rules survive the rollback deadline and a power cut', async () => {
      const root = await hostWithCommittedRules(RULES)
      expireFirewallTrial(root, 'kernel')
      expireFirewallTrial(root, 'timer')
      expect(await digests(root)).toEqual(all(RULES))
      powerCycle(root)
      expect(await digests(root)).toEqual(all(RULES))
    })

    it('staging again replaces the staged rules, and a commit leaves one ruleset', async () => {
      const root = await hostWithCommittedRules(RULES)
      await backend.stage(fakeHostAt(root), { ruleset: { ...RULES, admins: [] }, windowMs: 5_000 })
      await backend.stage(fakeHostAt(root), { ruleset: OTHERS, windowMs: 5_000 })
      await backend.commit(fakeHostAt(root), OTHERS)
      expect(await digests(root)).toEqual(all(OTHERS))
      expect((await backend.read(fakeHostAt(root))).generations).toHaveLength(1)
    })

    it('setMembers updates the node addresses in both the active and the persisted rules', async () => {
      const root = await hostWithCommittedRules(RULES)
      const members = { nodes: ['10.0.0.11', 'fd00::7'], servers: [] }
      await backend.setMembers(fakeHostAt(root), members)
      await backend.setMembers(fakeHostAt(root), members)
      expect(await digests(root)).toEqual(all({ ...RULES, ...members }))
    })

    it("the rules of an older Drover agent aren't drift, and new members don't replace them untested", async () => {
      const root = await hostWithCommittedRules(RULES)
      const saved = `${root}${FIREWALL_LAYOUT.active}`
      const legacy = (ruleset: Ruleset) =>
        renderNftTransaction(replaceTableCommands(ruleset, { isLegacy: true }))
      writeFileSync(saved, legacy(RULES))
      await backend.restore(fakeHostAt(root))
      expect(await digests(root)).toEqual(all(RULES))
      const members = { nodes: ['10.0.0.11'], servers: [] }
      await backend.setMembers(fakeHostAt(root), members)
      expect(readFileSync(saved, 'utf8')).toBe(legacy({ ...RULES, ...members }))
    })

    it('a firewall backend restores its committed rules after another program flushes them', async () => {
      const root = await hostWithCommittedRules(RULES)
      flushNftRuleset(root)
      await backend.restore(fakeHostAt(root))
      expect(await digests(root)).toEqual(all(RULES))
    })

    it('removing the firewall leaves none of its files or rules behind', async () => {
      const root = freshRoot()
      const before = captureHostState(root, true)
      await backend.stage(fakeHostAt(root), { ruleset: RULES, windowMs: 5_000 })
      await backend.commit(fakeHostAt(root), RULES)
      expect(await backend.remove(fakeHostAt(root))).not.toHaveLength(0)
      const { world: _before, ...files } = before
      const { world: _after, ...left } = captureHostState(root, true)
      expect(Object.keys(left)).toEqual(expect.arrayContaining(Object.keys(files)))
      expect(Object.keys(left).filter((path) => /firewall/.test(path) && !path.startsWith('unit '))).toEqual(
        [],
      )
      expect(await backend.remove(fakeHostAt(root))).toEqual([])
      expect(await digests(root)).toEqual(all(null))
    })
  },
)
