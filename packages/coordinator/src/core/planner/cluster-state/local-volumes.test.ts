import type { HostTraits, LostHost } from '@drover/protocol'
import { buildHost } from '@drover/test/kit/builders/host.ts'
import { describe, expect, it } from 'vitest'
import { isKeptForLocalVolumes, formatVolumes } from './local-volumes.ts'

const ONE = { count: 1, names: ['shop/db'] }
const NONE = { count: 0, names: [] }

describe('formatVolumes', () => {
  it.each([
    [ONE, 'shop/db'],
    [{ count: 5, names: ['a', 'b', 'c', 'd', 'e'] }, 'a, b, c, d, e'],
    [{ count: 40, names: ['a', 'b', 'c', 'd', 'e', 'f'] }, 'a, b, c, d, e and 35 more'],
    [undefined, "it hasn't said which it has"],
  ])('the volumes %j are formatted as a short list for a message', (volumes, text) =>
    expect(formatVolumes(volumes)).toBe(text),
  )
})

describe('isKeptForLocalVolumes', () => {
  /** The host and its inventory were last seen at time 100. */
  const isSparedWith = (volumes: HostTraits['volumes'], lost?: Partial<LostHost>, online = true): boolean => {
    const traits = volumes === undefined ? {} : { volumes }
    const host = buildHost({ name: 'one', now: 100, online, measured: { traits } })
    return isKeptForLocalVolumes(host, { role: 'server', at: 50, unasked: true, ...lost })
  }

  it('an automatically replaced host that comes back with local volumes is not wiped', () => {
    expect(isSparedWith(ONE)).toBe(true)
    expect(isSparedWith(NONE)).toBe(false)
    expect(isSparedWith(ONE, {}, false)).toBe(false)
  })

  it('an automatically replaced host is not wiped until it freshly reports having no volumes', () => {
    expect(isSparedWith(undefined)).toBe(true)
    expect(isSparedWith(NONE, { at: 200 })).toBe(true)
  })

  it("local volumes don't prevent wiping a host that the operator declared lost", () => {
    const host = buildHost({ name: 'one', now: 100, measured: { traits: { volumes: ONE } } })
    expect(isKeptForLocalVolumes(host, { role: 'server', at: 50 })).toBe(false)
  })
})
