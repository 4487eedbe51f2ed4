declare module 'pgpass/lib/helper.js' {
  const helpers: unknown
  export default helpers
}
