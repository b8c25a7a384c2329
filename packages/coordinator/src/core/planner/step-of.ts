import { STEPS, type StepDefinition, type StepKind, type StepParams } from '@drover/protocol'

/** Returns a step kind's definition, with the types of that kind. */
export const stepDefinitionOf = <K extends StepKind>(kind: K): StepDefinition<K, StepParams<K>, unknown> =>
  STEPS[kind] as unknown as StepDefinition<K, StepParams<K>, unknown>
