import { type Api, createApi, KEY, Refusal } from './api.ts'
import { type Shared, shareLive } from './share.ts'
import { ageOf, stamp, type Store } from './store.ts'

/**
 * User activity is reported once the session has less than `left` ms to go. A failed report is not retried
 * for `again` ms.
 */
const INPUT = { left: 25 * 60_000, again: 5_000 } as const
/**
 * The localStorage key for the URL that the user was on when the session ended. It is stored because a
 * sign-in link opens a new tab.
 */
const BACK = 'drover-back'

/** A browser tab's connection to the coordinator. */
export type Connection = {
  readonly api: Api
  readonly tryNow: () => void
  readonly signOut: () => Promise<void>
}

/** Reports user activity to the coordinator occasionally, so that the session doesn't time out. */
const reportInput = (store: Store, api: Api): void => {
  let told = stamp()
  const report = (): void => {
    const { session, live, heard } = store.get()
    const left = (session?.idleAt ?? Infinity) - (live?.at ?? 0) - ageOf(heard)
    if (left > INPUT.left || ageOf(told) < INPUT.again) return
    told = stamp()
    api.call('session.input', {}).then(
      (next) => store.set({ session: next }),
      () => undefined,
    )
  }
  for (const type of ['keydown', 'pointerdown']) addEventListener(type, report, { capture: true })
}

/** Signs in with a link, or resumes this browser's session, and then keeps the overview up to date. */
export const connect = (store: Store, link: string, go: (url: string) => void): Connection => {
  let shared: Shared | null = null
  const signedOut = (): void => {
    shared?.stop()
    shared = null
    if (location.pathname !== '/sign-in') localStorage.setItem(BACK, store.get().url)
    localStorage.removeItem(KEY)
    store.set({ session: null, live: null, retryAt: null })
  }
  const api = createApi(signedOut)
  const resume = (): void => {
    if (localStorage.getItem(KEY) === null) return signedOut()
    if (location.pathname === '/sign-in') go(localStorage.getItem(BACK) ?? '/')
    localStorage.removeItem(BACK)
    shared?.stop()
    shared = shareLive(store, api)
    api.call('session.read', {}).then(
      (session) => store.set({ session, linkFault: '' }),
      (error: unknown) => error instanceof Refusal && error.status !== 401 && setTimeout(resume, 5_000),
    )
  }
  const signIn = async (): Promise<void> =>
    localStorage.setItem(KEY, (await api.call('session.begin', { body: { link } })).key)
  if (link === '') resume()
  else
    void signIn()
      .catch((error: Refusal) => store.set({ linkFault: error.message }))
      .then(resume)
  addEventListener('storage', ({ key }) => key === KEY && (store.set({ live: null }), resume()))
  reportInput(store, api)
  return { api, tryNow: () => shared?.tryNow(), signOut: () => api.call('session.end', {}).then(signedOut) }
}
