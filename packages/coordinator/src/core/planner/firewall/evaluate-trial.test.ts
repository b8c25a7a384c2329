import { describe, expect, it } from 'vitest'
import { evaluateTrial, type TrialProbeResult } from './evaluate-trial.ts'

const probeResult = (
  witness: string,
  asked: readonly number[],
  reached: readonly number[] = asked,
): TrialProbeResult<string> => ({ witness, asked, reached })

describe('evaluateTrial', () => {
  it('passes once every required port was reached by some prober', () => {
    expect(evaluateTrial([22, 6443], [probeResult('two', [6443])])).toEqual({ kind: 'open' })
    expect(evaluateTrial([22, 6443], [probeResult('two', [6443]), probeResult('desk', [22])])).toEqual({
      kind: 'witnessed',
    })
  })

  it('stays open when no port was probed', () => {
    expect(evaluateTrial([], [probeResult('two', [])])).toEqual({ kind: 'open' })
    expect(evaluateTrial([22], [])).toEqual({ kind: 'open' })
  })

  it('fails as soon as one prober is blocked, whatever the others report', () => {
    expect(
      evaluateTrial([22, 6443], [probeResult('two', [22, 6443]), probeResult('three', [22, 6443], [22])]),
    ).toEqual({
      kind: 'doubted',
      witness: 'three',
      missed: [6443],
    })
  })
})
