// A restore may know beforehand that it can't bring everything back. It restores the rest, and isn't a success.
import type { MessageCode, PlanResponse } from '@drover/protocol'
import { CliError } from '../cli-error.ts'
import { findingLines } from '../render/runs/findings.ts'

const LEFT_OUT: readonly MessageCode[] = [
  'finding.namespace-no-api',
  'finding.namespace-unreadable',
  'finding.volume-stays-lost',
]

/** Throws with each thing that the plan leaves out, and how to get it. */
export const throwIfIncomplete = ({ findings }: PlanResponse): void => {
  const leftOut = findings.filter(({ said }) => LEFT_OUT.includes(said.code))
  if (leftOut.length > 0)
    throw new CliError(3, "the restore doesn't bring everything back", {
      remedy: findingLines(leftOut).join('\n'),
    })
}
