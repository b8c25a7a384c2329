import { describe, expect, it } from 'vitest'
import { judgeTrial, type Testimony } from './judge-trial.ts'

const told = (
  witness: string,
  asked: readonly number[],
  reached: readonly number[] = asked,
): Testimony<string> => ({ witness, asked, reached })

describe('evaluateTrial', () => {
  it('passes once every required port was reached by some prober', () => {
    expect(judgeTrial([22, 6443], [told('two', [6443])])).toEqual({ kind: 'open' })
    expect(judgeTrial([22, 6443], [told('two', [6443]), told('desk', [22])])).toEqual({ kind: 'witnessed' })
  })

  it('stays open when no port was probed', () => {
    expect(judgeTrial([], [told('two', [])])).toEqual({ kind: 'open' })
    expect(judgeTrial([22], [])).toEqual({ kind: 'open' })
  })

  it('fails as soon as one prober is blocked, whatever the others report', () => {
    expect(judgeTrial([22, 6443], [told('two', [22, 6443]), told('three', [22, 6443], [22])])).toEqual({
      kind: 'doubted',
      witness: 'three',
      missed: [6443],
    })
  })
})
