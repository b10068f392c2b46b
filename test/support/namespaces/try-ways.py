"""Tries TCP connections and UDP datagrams between network namespaces, all at once. Node.js can't enter a namespace.

Argument: JSON with the `ways` of sample.ts, and for each namespace the `neighbours` that it knows meanwhile.
Output:   JSON that says for each way whether it is open.
"""
import contextlib, ctypes, json, os, select, socket, struct, subprocess, sys, time

given = json.loads(sys.argv[1])
machine = os.stat('/proc/self/ns/net').st_ino


def enter(net):
    with open(net) as file:
        if os.fstat(file.fileno()).st_ino == machine or ctypes.CDLL(None).setns(file.fileno(), 0) != 0:
            sys.exit(f'{net} is no namespace of the test')


def change_neighbours(verb):
    for net, entries in given['neighbours'].items():
        enter(net)
        subprocess.run(['ip', '-batch', '-'], input=''.join(f'neigh {verb} {one}\n' for one in entries), text=True, check=True)


def open_socket(end, protocol, port):
    enter(end['net'])
    one = socket.socket(type=socket.SOCK_STREAM if protocol == 'tcp' else socket.SOCK_DGRAM)
    one.setblocking(False)
    one.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    # A close must leave nothing that the kernel sends again later.
    one.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack('ii', 1, 0))
    one.bind((end['address'], port))
    return one


change_neighbours('replace')
servers, clients, arrived = {}, [], set()
for number, way in enumerate(given['ways']):
    protocol, target = way['protocol'], (way['to']['address'], way['port'])
    place = (way['to']['net'], protocol, target)
    # Port 80 has its server all the time.
    if place not in servers and way['port'] != 80:
        servers[place] = open_socket(way['to'], protocol, way['port'])
        if protocol == 'tcp':
            servers[place].listen()
    clients.append(open_socket(way['from'], protocol, 0))
    with contextlib.suppress(OSError):
        clients[-1].connect(target)
        clients[-1].send(str(number).encode())

time.sleep(0.4)
for (_, protocol, _), server in servers.items():
    while protocol == 'udp' and select.select([server], [], [], 0)[0]:
        arrived.add(int(server.recv(10)))
for number, client in enumerate(clients):
    with contextlib.suppress(OSError):
        if client.type == socket.SOCK_STREAM and client.getpeername():
            arrived.add(number)
    client.close()
change_neighbours('del')
print(json.dumps([number in arrived for number in range(len(clients))]))
