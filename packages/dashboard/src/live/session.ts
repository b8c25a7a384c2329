import { formatRequestError } from '../format.ts'
import { type Api, createApi, SESSION_STORAGE_KEY, type RequestError } from './api.ts'
import { type SharedStream, shareOverviewStream } from './shared-stream.ts'
import { elapsedMs, readClocks, type Store } from './store.ts'

/**
 * User activity is reported to the coordinator only when the session expires within `left` ms, and at most
 * once every `again` ms. Each report extends the session.
 */
const ACTIVITY_REPORT_MS = { left: 25 * 60_000, again: 5_000 } as const
/**
 * The localStorage key for the URL to return to after signing in again. It is in localStorage because a
 * sign-in link opens in a new tab.
 */
const RETURN_URL_KEY = 'drover-back'

const UNCONFIRMED_SIGN_OUT = "This browser is signed out, but its session couldn't be ended"

/** A browser tab's connection to the coordinator. */
export type Connection = {
  readonly api: Api
  readonly tryNow: () => void
  readonly signOut: () => Promise<void>
}

/** Reports user activity to the coordinator occasionally, so that the session doesn't time out. */
const reportUserActivity = (store: Store, api: Api): void => {
  let lastReport = readClocks()
  const report = (): void => {
    const { session, live, lastUpdate } = store.get()
    const left = (session?.idleAt ?? Infinity) - (live?.at ?? 0) - elapsedMs(lastUpdate)
    if (left > ACTIVITY_REPORT_MS.left || elapsedMs(lastReport) < ACTIVITY_REPORT_MS.again) return
    lastReport = readClocks()
    api.call('session.input', {}).then(
      (next) => store.set({ session: next }),
      () => undefined,
    )
  }
  for (const type of ['keydown', 'pointerdown']) addEventListener(type, report, { capture: true })
}

/** Signs in with a link, or resumes this browser's session, and then keeps the overview up to date. */
export const connect = (store: Store, link: string, go: (url: string) => void): Connection => {
  let shared: SharedStream | null = null
  const signedOut = (sessionError = ''): void => {
    shared?.stop()
    shared = null
    if (location.pathname !== '/sign-in') localStorage.setItem(RETURN_URL_KEY, store.get().url)
    localStorage.removeItem(SESSION_STORAGE_KEY)
    store.set({ session: null, live: null, retryAt: null, sessionError })
  }
  const api = createApi(signedOut)
  const resume = (sessionError = ''): void => {
    if (localStorage.getItem(SESSION_STORAGE_KEY) === null) return signedOut(sessionError)
    if (location.pathname === '/sign-in') go(localStorage.getItem(RETURN_URL_KEY) ?? '/')
    localStorage.removeItem(RETURN_URL_KEY)
    shared?.stop()
    shared = shareOverviewStream(store, api)
    api.call('session.read', {}).then(
      (session) => store.set({ session, sessionError }),
      (error: RequestError) => {
        if (error.status === 401) return store.set({ sessionError })
        store.set({ sessionError: formatRequestError(error) })
        setTimeout(() => resume(sessionError), 5_000)
      },
    )
  }
  const signIn = async (): Promise<void> =>
    localStorage.setItem(SESSION_STORAGE_KEY, (await api.call('session.begin', { body: { link } })).key)
  if (link === '') resume()
  else
    void signIn().then(
      () => resume(),
      (error: RequestError) => resume(formatRequestError(error)),
    )
  // The cookie is useless without the key, so this browser is signed out even if the request fails.
  const signOut = (): Promise<void> =>
    api.call('session.end', {}).then(
      () => signedOut(),
      (error: RequestError) =>
        signedOut(error.status === 401 ? '' : `${UNCONFIRMED_SIGN_OUT}: ${error.message}.`),
    )
  addEventListener(
    'storage',
    ({ key }) => key === SESSION_STORAGE_KEY && (store.set({ live: null }), resume()),
  )
  reportUserActivity(store, api)
  return { api, tryNow: () => shared?.tryNow(), signOut }
}
