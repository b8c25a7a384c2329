import { describe, expect, it } from 'vitest'
import { say } from './render.ts'
import { CHECKS } from './check-sentences.ts'
import { NEXT_STEPS, nextStep } from './next-steps.ts'
import { SENTENCES } from './sentences.ts'

const places = (text: string): readonly string[] =>
  [...text.matchAll(/\{(\w+)\}/g)].map(([, name = '']) => name)

describe('finding remedies', () => {
  // The arguments of host checks are verified against their texts in the tests of those checks.
  const others = Object.entries(NEXT_STEPS).filter(([code]) => !Object.hasOwn(CHECKS, code))
  it.each(others)('the remedy for %s uses only arguments that the finding has', (code, text) => {
    expect(places(SENTENCES[code as keyof typeof NEXT_STEPS])).toEqual(
      expect.arrayContaining([...places(text)]),
    )
  })

  it("fills in a remedy with the finding's arguments", () => {
    expect(nextStep(say('finding.no-hash', { version: 'v1.36.2+k3s1', arch: 'arm64' }))).toBe(
      'import the binary with drover artifacts import, or set k3s.sha256.arm64 in the spec',
    )
  })

  it('returns no remedy for a message that is not a finding', () => expect(nextStep(say('run.resumed'))).toBeNull())
})
