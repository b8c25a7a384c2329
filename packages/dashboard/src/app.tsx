import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks'
import { type Page, PageContext } from './live/page.ts'
import type { Connection } from './live/session.ts'
import { ageOf, STALE_MS, type State, type Store } from './live/store.ts'
import { Missing, Stale } from './parts/answer.tsx'
import { Bar } from './parts/bar.tsx'
import { routeOf } from './route-of.ts'
import { Screen } from './screens/screen.tsx'
import { SignIn } from './screens/sign-in.tsx'

type Props = { readonly store: Store; readonly connection: Connection; readonly go: Page['go'] }

/** Re-renders on every store change, and once a second so that displayed ages stay current. */
const useStore = (store: Store): State => {
  const [, setCount] = useState(0)
  useLayoutEffect(() => {
    const draw = (): void => setCount((count) => count + 1)
    const [timer, stop] = [setInterval(() => document.hidden || draw(), 1_000), store.watch(draw)]
    return () => (clearInterval(timer), stop())
  }, [])
  return store.get()
}

/** Offers a reload when the coordinator's version changes while the page is open. */
const Updated = ({ version }: { readonly version: string }) =>
  useRef(version).current !== version && (
    <section>
      <p role="status">
        <b>Drover has been updated.</b> <button onClick={() => location.reload()}>Load the new page</button>
      </p>
    </section>
  )

const Outside = ({ session, linkFault = '', retryAt }: State) => (
  <>
    <header class="bar">
      <p class="brand">Drover</p>
    </header>
    <main id="main">
      {session === null ? <SignIn fault={linkFault} /> : <Missing refusal={null} />}
      {session !== null && retryAt !== null && (
        <p class="late">
          It isn't responding. Check its machine: <code>systemctl status drover-coordinator</code>
        </p>
      )}
    </main>
  </>
)

/** The root component of the web page. */
export const App = ({ store, connection, go }: Props) => {
  const state = useStore(store)
  const { session, live, url, retryAt, heard } = state
  const ageMs = ageOf(heard)
  const isStale = live !== null && (ageMs > STALE_MS || retryAt !== null || !navigator.onLine)
  useEffect(() => void document.body.classList.toggle('old', isStale), [isStale])
  const drawn = useRef(0)
  if (!session || live === null) return <Outside {...state} />
  const page = {
    ...connection,
    url,
    place: routeOf(url),
    session,
    live,
    now: live.at + (isStale ? 0 : ageMs),
    isStale,
    isFirst: (drawn.current += 1) === 1,
    go,
  }
  return (
    <PageContext.Provider value={page}>
      <a class="skip" href="#main">
        Skip to the answer
      </a>
      <Bar />
      <main id="main" tabIndex={-1}>
        <Updated version={live.version} />
        {isStale && <Stale ageMs={ageMs} retryAt={retryAt} />}
        <Screen key={url.split('?')[0]} />
      </main>
    </PageContext.Provider>
  )
}
