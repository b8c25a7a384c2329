import type { Time } from '@drover/protocol'
import { defineFeatureState } from '../fleet/state/feature-state.ts'

/** The operator's certificate that the coordinator is serving to browsers, and at which URL. */
export type ServedWebTls = { readonly url: string; readonly validFrom: Time; readonly expiresAt: Time }

/** The state of the listener for browsers. Both are set if a renewal failed and the old certificate stays. */
export type WebTlsState = { served: ServedWebTls | null; problem: WebTlsProblem | null }

/** Why the configured certificate isn't served, and how to fix that. */
export type WebTlsProblem = { readonly reason: string; readonly fix: string }

export const webTlsStateOf = defineFeatureState((): WebTlsState => ({ served: null, problem: null }))

/** Returns the URL at which browsers get a valid certificate of the operator's, or null if there is none. */
export const trustedWebUrl = ({ served }: WebTlsState, now: Time): string | null =>
  served !== null && now < served.expiresAt ? served.url : null
