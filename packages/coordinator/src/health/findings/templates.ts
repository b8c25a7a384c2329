import type { Time } from '@drover/protocol'
import { type LaggingBox, type TemplateFinding, templateFindingsOf } from '../../core/templates/conditions.ts'
import { defineFeatureState } from '../../fleet/state/feature-state.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'

/** The boxes that had no cluster or were behind when each template was last evaluated. */
export const laggingBoxesOf = defineFeatureState(
  () => new Map<string, { readonly at: Time; readonly boxes: readonly LaggingBox[] }>(),
)

export const findTemplateProblems = (state: FleetState): readonly TemplateFinding[] =>
  [...state.templates.keys()].flatMap((name) =>
    templateFindingsOf(name, laggingBoxesOf(state).get(name)?.boxes ?? []),
  )
