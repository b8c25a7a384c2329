import {
  STEPS,
  type StepDefinition,
  type StepKind,
  type StepParams,
  createMessage,
  isStepKind,
  type Message,
} from '@drover/protocol'

/** Returns a step kind's definition, with the types of that kind. */
export const stepDefinitionOf = <K extends StepKind>(kind: K): StepDefinition<K, StepParams<K>, unknown> =>
  STEPS[kind] as unknown as StepDefinition<K, StepParams<K>, unknown>

/** Says what a step with these params does. A stored plan or order may have a step that no longer exists. */
export const describeStep = (kind: string, params: unknown): Message =>
  isStepKind(kind)
    ? stepDefinitionOf(kind).describe(params as never)
    : createMessage('step.retired', { kind })
