import { digestsOf, type Ruleset, EXAMPLE_RULESET } from '@drover/protocol'
import { BACKENDS } from '@drover/agent'
import { afterEach, describe, expect, it } from 'vitest'
import { flushRules, passWindow, powerCycle } from '../../kit/fake-host/fake-host.ts'
import { pictureOf } from '../step/carry-out.ts'
import { dropRoot, hostOf, newRoot } from '../step/step-case.ts'

const RULES: Ruleset = EXAMPLE_RULESET
const OTHERS: Ruleset = { ...RULES, admins: ['192.0.2.0/24'], nodes: ['10.0.0.11', 'fd00::12'] }
const roots: string[] = []
afterEach(() => roots.splice(0).forEach(dropRoot))

const fresh = (): string => {
  const root = newRoot()
  roots.push(root)
  return root
}

describe.each(BACKENDS.map((backend) => [backend.name, backend] as const))('firewall backend %s', (_name, backend) => {
  /** Creates a host with these rules committed. */
  const keeping = async (ruleset: Ruleset): Promise<string> => {
    const root = fresh()
    await backend.stage(hostOf(root), { ruleset, windowMs: 5_000 })
    await backend.commit(hostOf(root), ruleset)
    return root
  }
  const digests = async (root: string) => {
    const { active, staged } = await backend.read(hostOf(root))
    const kept = await backend.readKept(hostOf(root))
    return {
      active: active?.digests ?? null,
      staged: staged?.digests ?? null,
      kept: kept === null ? null : digestsOf(kept),
    }
  }
  const all = (ruleset: Ruleset | null) => {
    const of = ruleset === null ? null : digestsOf(ruleset)
    return { active: of, staged: null, kept: of }
  }

  it('reads no rules on a fresh host', async () => {
    expect(await digests(fresh())).toEqual(all(null))
  })

  it('reads back staged rules, and staging is idempotent', async () => {
    const root = fresh()
    for (let time = 0; time < 2; time += 1) {
      await backend.stage(hostOf(root), { ruleset: RULES, windowMs: 5_000 })
      expect(await digests(root)).toEqual({ ...all(null), staged: digestsOf(RULES) })
    }
  })

  it.each(['kernel', 'timer'] as const)(
    'the %s alone rolls staged rules back to the committed rules, or to none',
    async (by) => {
      const root = fresh()
      await backend.stage(hostOf(root), { ruleset: RULES, windowMs: 5_000 })
      passWindow(root, by)
      expect(await digests(root)).toEqual(all(null))
      const kept = await keeping(RULES)
      await backend.stage(hostOf(kept), { ruleset: OTHERS, windowMs: 5_000 })
      expect(await digests(kept)).toEqual({ ...all(RULES), staged: digestsOf(OTHERS) })
      passWindow(kept, by)
      expect(await digests(kept)).toEqual(all(RULES))
    },
  )

  it('committed rules survive the end of the trial window and a power cut', async () => {
    const root = await keeping(RULES)
    passWindow(root, 'kernel')
    passWindow(root, 'timer')
    expect(await digests(root)).toEqual(all(RULES))
    powerCycle(root)
    expect(await digests(root)).toEqual(all(RULES))
  })

  it('staging again replaces the staged rules, and a commit leaves one ruleset', async () => {
    const root = await keeping(RULES)
    await backend.stage(hostOf(root), { ruleset: { ...RULES, admins: [] }, windowMs: 5_000 })
    await backend.stage(hostOf(root), { ruleset: OTHERS, windowMs: 5_000 })
    await backend.commit(hostOf(root), OTHERS)
    expect(await digests(root)).toEqual(all(OTHERS))
    expect((await backend.read(hostOf(root))).generations).toHaveLength(1)
  })

  it('updates member addresses in both the active and the persisted rules', async () => {
    const root = await keeping(RULES)
    const members = { nodes: ['10.0.0.11', 'fd00::7'], servers: [] }
    await backend.setMembers(hostOf(root), members)
    await backend.setMembers(hostOf(root), members)
    expect(await digests(root)).toEqual(all({ ...RULES, ...members }))
  })

  it('restores the committed rules after another program flushes them', async () => {
    const root = await keeping(RULES)
    flushRules(root)
    await backend.restore(hostOf(root))
    expect(await digests(root)).toEqual(all(RULES))
  })

  it('removal leaves no firewall files or rules behind', async () => {
    const root = fresh()
    const before = pictureOf(root, true)
    await backend.stage(hostOf(root), { ruleset: RULES, windowMs: 5_000 })
    await backend.commit(hostOf(root), RULES)
    expect(await backend.remove(hostOf(root))).not.toHaveLength(0)
    const { world: _before, ...files } = before
    const { world: _after, ...left } = pictureOf(root, true)
    expect(Object.keys(left)).toEqual(expect.arrayContaining(Object.keys(files)))
    expect(Object.keys(left).filter((path) => /firewall/.test(path) && !path.startsWith('unit '))).toEqual([])
    expect(await backend.remove(hostOf(root))).toEqual([])
    expect(await digests(root)).toEqual(all(null))
  })
})
