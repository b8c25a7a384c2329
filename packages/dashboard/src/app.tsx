import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks'
import { type PageContextValue, PageContext, type Read } from './live/page-context.ts'
import type { Connection } from './live/session.ts'
import { elapsedMs, STALE_AFTER_MS, type AppState, type Store } from './live/store.ts'
import { FailedReadNotice, StaleNotice } from './parts/headline.tsx'
import { NavBar } from './parts/nav-bar.tsx'
import { FormattedText } from './parts/text.tsx'
import { parsePageUrl } from './page-location.ts'
import { CurrentScreen } from './screens/screen.tsx'
import { SignInScreen } from './screens/sign-in.tsx'

type Props = { readonly store: Store; readonly connection: Connection; readonly go: PageContextValue['go'] }

/** Re-renders on every store change, and once a second so that displayed ages stay current. */
const useStore = (store: Store): AppState => {
  const [, setCount] = useState(0)
  useLayoutEffect(() => {
    const rerender = (): void => setCount((count) => count + 1)
    const timer = setInterval(() => document.hidden || rerender(), 1_000)
    const stop = store.watch(rerender)
    return () => (clearInterval(timer), stop())
  }, [])
  return store.get()
}

/** Offers a reload when the coordinator's version changes while the page is open. */
const UpdateNotice = ({ version }: { readonly version: string }) =>
  useRef(version).current !== version && (
    <section>
      <p role="status">
        <b>Drover has been updated.</b> <button onClick={() => location.reload()}>Load the new page</button>
      </p>
    </section>
  )

const FailedLinkNotice = ({ session, sessionError = '' }: AppState) =>
  sessionError !== '' && (
    <section>
      <p role="alert">
        <b>You are still signed in as {session?.who}.</b> <FormattedText>{sessionError}</FormattedText>
      </p>
    </section>
  )

const SignedOutLayout = ({ session, sessionError = '', retryAt }: AppState) => (
  <>
    <header class="bar">
      <p class="brand">Drover</p>
    </header>
    <main id="main">
      {session === null ? (
        <SignInScreen fault={sessionError} />
      ) : (
        <p class="late" role="status">
          Contacting the coordinator… {sessionError}
        </p>
      )}
      {session !== null && retryAt !== null && (
        <p class="late">
          It isn't responding. Check its machine: <code>systemctl status drover-coordinator</code>
        </p>
      )}
    </main>
  </>
)

export const App = ({ store, connection, go }: Props) => {
  const state = useStore(store)
  const { session, live, url, retryAt, lastUpdate } = state
  const ageMs = elapsedMs(lastUpdate)
  const isStale = live !== null && (ageMs > STALE_AFTER_MS || retryAt !== null || !navigator.onLine)
  const [failedReads, setFailedReads] = useState<readonly Read[]>([])
  const isOld = isStale || failedReads.some(({ at }) => at !== null)
  useEffect(() => void document.body.classList.toggle('old', isOld), [isOld])
  const renderCount = useRef(0)
  if (!session || live === null) return <SignedOutLayout {...state} />
  const [path] = url.split('?')
  const page = {
    ...connection,
    url,
    place: parsePageUrl(url),
    session,
    live,
    now: live.at + (isStale ? 0 : ageMs),
    isStale,
    failedReads,
    setFailedReads,
    isFirst: (renderCount.current += 1) === 1,
    // The answer to a slow request doesn't take the user away from a screen that they have opened since.
    go: (to: string, isSame?: boolean) => {
      if (location.pathname === path) go(to, isSame)
    },
  }
  return (
    <PageContext.Provider value={page}>
      <a class="skip" href="#main">
        Skip to content
      </a>
      <NavBar />
      <main id="main" tabIndex={-1}>
        <UpdateNotice version={live.version} />
        <FailedLinkNotice {...state} />
        {isStale ? <StaleNotice ageMs={ageMs} retryAt={retryAt} /> : <FailedReadNotice />}
        <CurrentScreen key={path} />
      </main>
    </PageContext.Provider>
  )
}
