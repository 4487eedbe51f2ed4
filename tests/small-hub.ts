/** A server on the loopback interface that responds like the Hugging Face hub, for the model `owner/model`. */
import { createHash } from 'node:crypto'
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'

type Files = Record<string, Buffer | string>

/** Like the real hub, it redirects small files within its own origin, and `.safetensors` files to a second server. */
export class SmallHub {
  readonly commits = new Map<string, Files>()
  readonly refs = new Map<string, string>()
  readonly requests: { server: 'hub' | 'storage'; method: string; url: string; token: string | undefined; range: string | undefined }[] = []
  /** A mirror sends files without redirects, and errors without headers. */
  isMirror = false
  /** Runs before the usual response, and returns true if it has taken over the request. */
  intercept: (request: IncomingMessage, response: ServerResponse) => boolean = () => false
  url = ''
  storageUrl = ''
  private readonly servers: Server[] = []

  static async start(): Promise<SmallHub> {
    const hub = new SmallHub()
    hub.url = await hub.listen('hub')
    hub.storageUrl = await hub.listen('storage')
    return hub
  }

  /** Adds a commit to a branch, and returns its id. */
  push(files: Files, branch = 'main'): string {
    const commit = createHash('sha1').update(String(this.commits.size)).digest('hex')
    this.commits.set(commit, files)
    this.refs.set(branch, commit)
    return commit
  }

  async close(): Promise<void> {
    for (const server of this.servers.splice(0)) {
      server.closeAllConnections()
      await new Promise((resolve) => server.close(resolve))
    }
  }

  private async listen(name: 'hub' | 'storage'): Promise<string> {
    const server = createServer((request, response) => {
      const { authorization: token, range } = request.headers
      this.requests.push({ server: name, method: request.method!, url: request.url!, token, range })
      if (!this.intercept(request, response)) this.respond(request, response)
    })
    this.servers.push(server)
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
    return `http://127.0.0.1:${(server.address() as AddressInfo).port}`
  }

  private respond(request: IncomingMessage, response: ServerResponse): void {
    const fail = (status: number, headers: Record<string, string>): void =>
      void (this.isMirror ? response.writeHead(404) : response.writeHead(status, headers)).end()
    const [, step, revision = '', name = ''] = (/^\/owner\/model\/(resolve|content)\/([^/]+)\/(.+)$/.exec(request.url!) ?? []).map(
      decodeURIComponent,
    )
    if (step === undefined) return fail(401, { 'x-error-code': 'RepoNotFound' })
    const commit = this.refs.get(revision) ?? revision
    const files = this.commits.get(commit)
    if (!files) return fail(404, { 'x-error-code': 'RevisionNotFound' })
    if (files[name] === undefined) return fail(404, { 'x-error-code': 'EntryNotFound', 'x-repo-commit': commit })
    const body = Buffer.from(files[name])
    const isLarge = name.endsWith('.safetensors')
    const etag = `"${(isLarge ? createHash('sha256') : createHash('sha1').update(`blob ${body.length}\0`)).update(body).digest('hex')}"`
    if (step === 'resolve' && !this.isMirror) {
      const location = `${isLarge ? this.storageUrl : ''}/owner/model/content/${commit}/${name}`
      const linked = { 'x-repo-commit': commit, 'x-linked-etag': etag, ...(isLarge && { 'x-linked-size': body.length }) }
      response.writeHead(isLarge ? 302 : 307, { location, 'content-length': 0, ...linked }).end()
      return
    }
    const from = Number(/bytes=(\d+)-/.exec(request.headers.range ?? '')?.[1] ?? 0)
    response.writeHead(from > 0 ? 206 : 200, {
      'content-length': body.length - from,
      ...(this.isMirror && { etag, 'x-repo-commit': commit }),
      ...(from > 0 && { 'content-range': `bytes ${from}-${body.length - 1}/${body.length}` }),
    })
    response.end(body.subarray(from))
  }
}
