// Parses a FIX log with QuickFIX and prints the total of LastQty. It does the least that reading a log needs: no data
// dictionary, one Message for all lines, and nothing stored.
#include <quickfix/Message.h>

#include <fstream>
#include <iostream>
#include <string>

int main(int, char** argv) {
  std::ifstream log(argv[1]);
  FIX::Message message;
  long long volume = 0;
  for (std::string line; std::getline(log, line);) {
    line.erase(0, line.find("8=FIX"));
    message.setString(line, true);  // checks the length and the checksum
    if (message.isSetField(FIX::FIELD::LastQty)) {
      volume += std::stoll(message.getField(FIX::FIELD::LastQty));
    }
  }
  std::cout << volume << "\n";
}
