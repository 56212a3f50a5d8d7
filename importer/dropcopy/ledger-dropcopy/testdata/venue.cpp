// A venue on QuickFIX C++, for the tests: venue SETTINGS.
//
// Each line of standard input is an execution report, as TAG=VALUE|TAG=VALUE. The venue prints "sent" when its store has
// the report, so that it can resend it, and "logon" when a session begins.
#include <netinet/in.h>
#include <quickfix/Application.h>
#include <quickfix/FileStore.h>
#include <quickfix/Session.h>
#include <quickfix/SessionSettings.h>
#include <quickfix/SocketAcceptor.h>
#include <quickfix/SocketInitiator.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cstdio>
#include <iostream>
#include <sstream>

// This version of QuickFIX has no setting for the address that it listens on. The tests stay on loopback.
extern "C" int bind(int fd, const sockaddr* address, socklen_t size) noexcept {
  if (address->sa_family != AF_INET) {
    return syscall(SYS_bind, fd, address, size);
  }
  sockaddr_in loopback = *reinterpret_cast<const sockaddr_in*>(address);
  loopback.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  return syscall(SYS_bind, fd, &loopback, sizeof loopback);
}

static void say(const std::string& word) { dprintf(STDOUT_FILENO, "%s\n", word.c_str()); }

class Venue : public FIX::NullApplication {
 public:
  explicit Venue(const FIX::Dictionary& settings) : password(settings.has("Password") ? settings.getString("Password") : "") {}

 private:
  void onLogon(const FIX::SessionID&) override { say("logon"); }

  void toAdmin(FIX::Message& message, const FIX::SessionID&) override {
    if (message.getHeader().getField(35) == "A" && !password.empty()) {
      message.setField(554, password);
    }
  }

  void fromAdmin(const FIX::Message& message, const FIX::SessionID&) throw() override {
    const std::string& type = message.getHeader().getField(35);
    if (type == "3") {
      say("reject");
    } else if (type == "5") {
      say("logout");
    } else if (type == "A" && message.isSetField(554)) {
      say("password " + message.getField(554));
    }
  }

  std::string password;
};

int main(int, char** argv) {
  FIX::SessionSettings settings(argv[1]);
  FIX::SessionID session = *settings.getSessions().begin();
  Venue venue(settings.get(session));
  FIX::FileStoreFactory store(settings);
  if (settings.get(session).getString("ConnectionType") == "acceptor") {
    (new FIX::SocketAcceptor(venue, store, settings))->start();
  } else {
    (new FIX::SocketInitiator(venue, store, settings))->start();
  }
  for (std::string line; std::getline(std::cin, line);) {
    FIX::Message report;
    report.getHeader().setField(35, "8");
    std::istringstream fields(line);
    for (std::string field; std::getline(fields, field, '|');) {
      int tag = std::stoi(field);
      FIX::FieldMap& part = FIX::Message::isHeaderField(tag) ? static_cast<FIX::FieldMap&>(report.getHeader()) : report;
      part.setField(tag, field.substr(field.find('=') + 1));
    }
    FIX::Session::sendToTarget(report, session);
    say("sent");
  }
  _exit(0);
}
