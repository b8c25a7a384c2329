import { describe, expect, it } from 'vitest'
import { evaluateFirewallTrial, type TrialProbeResult } from './trial.ts'

const probeResult = (
  witness: string,
  asked: readonly number[],
  reached: readonly number[] = asked,
): TrialProbeResult<string> => ({ witness, asked, reached })

describe('evaluateFirewallTrial', () => {
  it('a firewall trial passes once every required port was reached by some probe', () => {
    expect(evaluateFirewallTrial([22, 6443], [probeResult('two', [6443])])).toEqual({ kind: 'open' })
    expect(
      evaluateFirewallTrial([22, 6443], [probeResult('two', [6443]), probeResult('desk', [22])]),
    ).toEqual({
      kind: 'witnessed',
    })
  })

  it('a firewall trial stays undecided when no port was probed', () => {
    expect(evaluateFirewallTrial([], [probeResult('two', [])])).toEqual({ kind: 'open' })
    expect(evaluateFirewallTrial([22], [])).toEqual({ kind: 'open' })
  })

  it('a firewall trial fails as soon as one probe is blocked, whatever the others report', () => {
    expect(
      evaluateFirewallTrial(
        [22, 6443],
        [probeResult('two', [22, 6443]), probeResult('three', [22, 6443], [22])],
      ),
    ).toEqual({
      kind: 'doubted',
      witness: 'three',
      missed: [6443],
    })
  })
})
