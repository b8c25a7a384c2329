import { defineFeatureState } from '../../../fleet/state/feature-state.ts'

/** The server token from the backup that each running restore drill has opened, by cluster UID. */
export const drillTokensOf = defineFeatureState(() => new Map<string, string>())
