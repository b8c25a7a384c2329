import { defineFeatureState } from '../../../fleet/state/feature-state.ts'

/** For each action that starts k3s on a backup, by its key: that backup's server token. */
export const drillTokensOf = defineFeatureState(() => new Map<string, string>())
