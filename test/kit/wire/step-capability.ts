import type { StepKind } from '@drover/protocol'
import { onTestFinished } from 'vitest'
import { STEP_CAPABILITIES } from '../../../packages/protocol/src/steps/step-capabilities.ts'

/** Gives a step other capabilities until the test ends, because the real entries go when the floor rises. */
export const stubStepCapability = (kind: StepKind, entry: (typeof STEP_CAPABILITIES)[StepKind]): void => {
  const before = STEP_CAPABILITIES[kind]
  Reflect.set(STEP_CAPABILITIES, kind, entry)
  onTestFinished(() => {
    if (before === undefined) Reflect.deleteProperty(STEP_CAPABILITIES, kind)
    else Reflect.set(STEP_CAPABILITIES, kind, before)
  })
}
